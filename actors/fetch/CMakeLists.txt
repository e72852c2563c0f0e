troupe_library(NAME actors_fetch
  COLD curl_client.cpp
  DEPS troupe::actors_base CURL::libcurl)
