troupe_library(NAME router_documents
  SOURCES line_diff.cpp
  COLD
    admin.proto
    authored_text.cpp
    catalog_copy.cpp
    document_commands.cpp
    documents_actor.cpp
    documents_part.cpp
    pieces.cpp
    policy_file_actor.cpp
  DEPS troupe::router_data Zstd::zstd)
