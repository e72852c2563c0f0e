troupe_library(NAME storage_repository LEVEL 1
  SOURCES
    rocksdb_shard.cpp
    shard_rows.cpp
  COLD
    backup_key.cpp
    cipher.cpp
    list_json.cpp
    posix_key_file.cpp
    repository.cpp
    series.cpp
    sealer.cpp
  DEPS
    troupe::storage_catalog troupe::storage_objects troupe::storage_store
    nlohmann_json::nlohmann_json OpenSSL::Crypto Zstd::zstd)
