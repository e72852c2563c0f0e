troupe_library(NAME actors_fetch
  COLD curl_client.cpp libcurl.cpp
  DEPS troupe::actors_base CURL::libcurl)
