# Debian's hardening flags. They are in each build, so that the tests run what is shipped.

set(TROUPE_HARDENING_COMPILE -fstack-protector-strong)
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize|_FORTIFY_SOURCE") # Sanitizers miss fortified calls.
  list(APPEND TROUPE_HARDENING_COMPILE -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
set(TROUPE_HARDENING_LINK LINKER:-z,relro LINKER:-z,now)
