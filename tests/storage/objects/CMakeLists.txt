troupe_test(RING unit
  SOURCES
    folder_store_test.cpp
    s3_settings_test.cpp
    s3_signature_test.cpp
    s3_store_test.cpp
    web_identity_test.cpp
  DEPS troupe::storage_objects)
