# The functions that apps are built with. docs/services/building.md describes them.

# The targets of these functions take the policies that hold here. Newer policies would change the
# builds of existing apps: they reorder libraries, and scan each source for modules.
cmake_policy(VERSION 3.25)

# They are called in the app's directories, which see neither the variables nor the imported
# targets of this one if troupe is a subdirectory.
set_property(GLOBAL PROPERTY TROUPE_PROTOC protobuf::protoc)
get_property(is_imported TARGET protobuf::protoc PROPERTY IMPORTED)
if(is_imported)
  get_property(protoc TARGET protobuf::protoc PROPERTY LOCATION)
  set_property(GLOBAL PROPERTY TROUPE_PROTOC "${protoc}")
endif()

# The folder with troupe/options.proto: in the source tree, or in the installed package.
if(EXISTS "${CMAKE_CURRENT_LIST_DIR}/../apps/kit/include")
  cmake_path(SET TROUPE_PROTO_DIR NORMALIZE "${CMAKE_CURRENT_LIST_DIR}/../apps/kit/include")
else()
  cmake_path(SET TROUPE_PROTO_DIR NORMALIZE "${CMAKE_CURRENT_LIST_DIR}/../../../include")
endif()
set_property(GLOBAL PROPERTY TROUPE_PROTO_DIR "${TROUPE_PROTO_DIR}")

find_program(MOLD_PROGRAM mold)

include("${CMAKE_CURRENT_LIST_DIR}/hardening.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/troupe_package.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/relocatable.cmake")
set_property(GLOBAL PROPERTY TROUPE_HARDENING_COMPILE ${TROUPE_HARDENING_COMPILE})
set_property(GLOBAL PROPERTY TROUPE_HARDENING_LINK ${TROUPE_HARDENING_LINK})

# Calls FUNCTION at the end of the current directory, when the target has the app's own flags.
function(troupe_later FUNCTION TARGET)
  cmake_language(EVAL CODE "cmake_language(DEFER CALL ${FUNCTION} ${TARGET})")
endfunction()

function(troupe_harden TARGET)
  get_property(compile GLOBAL PROPERTY TROUPE_HARDENING_COMPILE)
  get_property(link GLOBAL PROPERTY TROUPE_HARDENING_LINK)
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  set(own "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  foreach(property IN ITEMS COMPILE_OPTIONS COMPILE_DEFINITIONS)
    get_property(of_target TARGET ${TARGET} PROPERTY ${property})
    get_property(of_directory DIRECTORY PROPERTY ${property})
    string(APPEND own " ${of_target} ${of_directory}")
  endforeach()
  if(own MATCHES "_FORTIFY_SOURCE|-fsanitize") # A second definition would be a warning.
    list(FILTER compile EXCLUDE REGEX _FORTIFY_SOURCE)
  endif()
  if(own MATCHES "stack-protector")
    list(FILTER compile EXCLUDE REGEX stack-protector)
  endif()
  target_compile_options(${TARGET} BEFORE PRIVATE ${compile})
  target_link_options(${TARGET} BEFORE PRIVATE ${link})
endfunction()

# Links the program with mold, unless the app has chosen a linker. The default one takes several
# times as long.
function(troupe_choose_linker TARGET)
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  set(own "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  string(APPEND own " ${CMAKE_EXE_LINKER_FLAGS} ${CMAKE_EXE_LINKER_FLAGS_${type}}")
  foreach(property IN ITEMS LINK_OPTIONS LINK_FLAGS LINK_LIBRARIES)
    get_property(value TARGET ${TARGET} PROPERTY ${property})
    string(APPEND own " ${value}")
  endforeach()
  get_property(chosen TARGET ${TARGET} PROPERTY LINKER_TYPE)
  if(MOLD_PROGRAM AND NOT (chosen OR CMAKE_CROSSCOMPILING OR own MATCHES "-fuse-ld=|--ld-path="))
    target_link_options(${TARGET} BEFORE PRIVATE -fuse-ld=mold)
  endif()
endfunction()

# Sets RESULT to the settings that decide the code of the target's objects.
function(troupe_code_settings RESULT TARGET)
  set(result "")
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  foreach(property IN ITEMS SOURCES COMPILE_DEFINITIONS COMPILE_OPTIONS COMPILE_FLAGS
      INCLUDE_DIRECTORIES LINK_LIBRARIES CXX_STANDARD INTERPROCEDURAL_OPTIMIZATION
      INTERPROCEDURAL_OPTIMIZATION_${type})
    get_property(values TARGET ${TARGET} PROPERTY ${property})
    list(FILTER values EXCLUDE REGEX "^-W[^,]*$|^main=troupe_app_main$")
    string(APPEND result "${property}=${values}\n")
  endforeach()
  set(${RESULT} "${result}" PARENT_SCOPE)
endfunction()

# Gives the tests the objects of the program, unless the app wants other ones for them.
function(troupe_add_tested NAME)
  troupe_code_settings(of_program ${NAME})
  troupe_code_settings(of_tests ${NAME}_tested)
  set(exported "")
  foreach(property IN ITEMS COMPILE_DEFINITIONS COMPILE_OPTIONS INCLUDE_DIRECTORIES LINK_OPTIONS)
    get_property(values TARGET ${NAME}_tested PROPERTY INTERFACE_${property})
    string(APPEND exported "${values}")
  endforeach()
  get_property(libraries TARGET ${NAME} PROPERTY LINK_LIBRARIES)
  get_property(given TARGET ${NAME} PROPERTY TROUPE_GIVEN_LIBRARIES)
  if(of_program STREQUAL of_tests AND libraries STREQUAL given AND exported STREQUAL "")
    set_property(TARGET ${NAME}_test APPEND PROPERTY SOURCES $<TARGET_OBJECTS:${NAME}>)
  else()
    target_link_libraries(${NAME}_test PRIVATE ${NAME}_tested)
  endif()
endfunction()

# Before each link, names the free functions that members of services hide. It reads the sources
# of the program, and of its libraries that link to troupe.
function(troupe_check_names NAME)
  set(targets "")
  set(waiting ${NAME})
  set(words "")
  while(NOT "${waiting}" STREQUAL "")
    list(POP_FRONT waiting each)
    if(NOT TARGET "${each}" OR each IN_LIST targets OR each MATCHES "^troupe::")
      continue()
    endif()
    list(APPEND targets ${each})
    get_property(libraries TARGET ${each} PROPERTY LINK_LIBRARIES)
    list(APPEND waiting ${libraries})
    if(NOT "${libraries}" STREQUAL "") # Imported targets have none.
      list(APPEND words "--in=$<TARGET_PROPERTY:${each},SOURCE_DIR>"
        "-I$<JOIN:$<TARGET_PROPERTY:${each},INCLUDE_DIRECTORIES>,$<SEMICOLON>-I>"
        "$<TARGET_PROPERTY:${each},SOURCES>")
    endif()
  endwhile()
  get_property(severity TARGET ${NAME} PROPERTY TROUPE_HIDDEN_NAMES)
  add_custom_command(TARGET ${NAME} PRE_LINK
    COMMAND troupe::generator --hidden-names ${severity} "--root=${CMAKE_SOURCE_DIR}" ${words}
    COMMAND_EXPAND_LISTS VERBATIM)
endfunction()

# troupe_app(NAME [INSTALL] SOURCES main.cpp ... [PROTOS hello.proto ...] [PROTO_DIRS proto ...]
#            [LIBRARIES crypt ...] [TESTS hello_test.cpp ...] [HIDDEN_NAMES warning|error|ignore]
#            [PACKAGE name] [VERSION 1.0] [DESCRIPTION text] [MAINTAINER "name <mail>"]
#            [LICENSE file] [DEPENDS package ...])
#
# Adds the program NAME, whose services run on troupe. For each .proto file, the header
# "hello.troupe.h" has a base class and a client for each service in it.
#
# TESTS become the program NAME_test, which ctest runs. It contains the objects of the app, so
# that a troupe::test_cluster (troupe/test.hpp) can run its services.
#
# The targets NAME-deb and NAME-image pack the program. The arguments from PACKAGE on are theirs.
# With INSTALL, `cmake --install` writes a folder that also runs on other systems.
function(troupe_app NAME)
  # Only in this place. Elsewhere, the word is a value, such as a file among the SOURCES.
  set(first 1)
  if(ARGC GREATER 1 AND "${ARGV1}" STREQUAL "INSTALL")
    set(first 2)
  endif()
  cmake_parse_arguments(PARSE_ARGV ${first} arg ""
    "HIDDEN_NAMES;PACKAGE;VERSION;DESCRIPTION;MAINTAINER;LICENSE"
    "SOURCES;PROTOS;PROTO_DIRS;LIBRARIES;TESTS;DEPENDS")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR
      "troupe_app(${NAME}): SOURCES missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT DEFINED arg_HIDDEN_NAMES)
    set(arg_HIDDEN_NAMES warning)
  elseif(NOT arg_HIDDEN_NAMES MATCHES "^(warning|error|ignore)$")
    message(FATAL_ERROR "troupe_app(${NAME}): HIDDEN_NAMES is warning, error or ignore")
  endif()
  set(libraries ${arg_LIBRARIES} troupe::kit)
  if(arg_PROTOS)
    # Compiled once for the program and its tests.
    troupe_proto_objects(${NAME}_protos "${arg_PROTOS}" "${arg_PROTO_DIRS}" "${arg_LIBRARIES}")
    list(PREPEND libraries ${NAME}_protos)
  endif()
  add_executable(${NAME} ${arg_SOURCES})
  target_compile_features(${NAME} PRIVATE cxx_std_20)
  target_link_libraries(${NAME} PRIVATE ${libraries})
  troupe_later(troupe_harden ${NAME})
  troupe_later(troupe_choose_linker ${NAME})
  if(NOT arg_HIDDEN_NAMES STREQUAL "ignore")
    set_property(TARGET ${NAME} PROPERTY TROUPE_HIDDEN_NAMES ${arg_HIDDEN_NAMES})
    troupe_later(troupe_check_names ${NAME})
  endif()
  troupe_package(${NAME} arg)
  set(folder ${NAME})
  if(arg_PACKAGE MATCHES "^[a-z0-9][a-z0-9.-]*$") # The scripts explain what is wrong with others.
    set(folder ${arg_PACKAGE})
  endif()
  troupe_private_folder(${NAME} ${folder})
  if(first EQUAL 2)
    troupe_install(${NAME} ${folder})
  endif()
  if(arg_TESTS)
    add_library(${NAME}_tested OBJECT EXCLUDE_FROM_ALL ${arg_SOURCES})
    target_compile_features(${NAME}_tested PRIVATE cxx_std_20)
    target_compile_definitions(${NAME}_tested PRIVATE main=troupe_app_main)
    target_link_libraries(${NAME}_tested PRIVATE ${libraries})
    troupe_later(troupe_harden ${NAME}_tested)
    set_property(TARGET ${NAME} PROPERTY TROUPE_GIVEN_LIBRARIES ${libraries})
    add_executable(${NAME}_test ${arg_TESTS})
    target_compile_features(${NAME}_test PRIVATE cxx_std_20)
    target_link_libraries(${NAME}_test PRIVATE troupe::test_main ${libraries})
    # The program begins with the main function of the tests, and they call that of the app.
    target_link_options(${NAME}_test PRIVATE LINKER:--wrap=main)
    troupe_later(troupe_choose_linker ${NAME}_test)
    # The folders above may set flags, too.
    cmake_language(EVAL CODE
      "cmake_language(DEFER DIRECTORY [[${CMAKE_SOURCE_DIR}]] CALL troupe_add_tested ${NAME})")
    add_test(NAME ${NAME}_test COMMAND ${NAME}_test)
    # Within a function, enable_testing() would end with the function.
    set(directory "${CMAKE_CURRENT_SOURCE_DIR}")
    while(directory)
      cmake_language(DEFER DIRECTORY "${directory}" CALL enable_testing)
      get_property(directory DIRECTORY "${directory}" PROPERTY PARENT_DIRECTORY)
    endwhile()
  endif()
endfunction()

# troupe_proto_library(NAME PROTOS a.proto ... [PROTO_DIRS proto ...] [LIBRARIES other ...])
#
# Adds the classes of .proto files as a library. Apps and other such libraries name it in their
# LIBRARIES, and can then import its files.
function(troupe_proto_library NAME)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "PROTOS;PROTO_DIRS;LIBRARIES")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_PROTOS)
    message(FATAL_ERROR
      "troupe_proto_library(${NAME}): PROTOS missing, or unknown: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  troupe_proto_objects(${NAME}_objects "${arg_PROTOS}" "${arg_PROTO_DIRS}" "${arg_LIBRARIES}")
  # No archive: the linker would drop the descriptor of a file that has only services, and
  # JSON calls need it.
  add_library(${NAME} INTERFACE)
  target_link_libraries(${NAME} INTERFACE ${NAME}_objects $<TARGET_OBJECTS:${NAME}_objects>)
  foreach(property IN ITEMS TROUPE_IMPORT_DIRS TROUPE_IMPORT_FILES)
    get_property(value TARGET ${NAME}_objects PROPERTY ${property})
    set_property(TARGET ${NAME} PROPERTY ${property} ${value})
  endforeach()
endfunction()

function(troupe_proto_objects TARGET PROTOS PROTO_DIRS LIBRARIES)
  add_library(${TARGET} OBJECT)
  target_compile_features(${TARGET} PUBLIC cxx_std_20)
  target_link_libraries(${TARGET} PUBLIC ${LIBRARIES} troupe::kit)
  troupe_later(troupe_harden ${TARGET})
  troupe_generate(${TARGET} ${PROTOS} PROTO_DIRS ${PROTO_DIRS} LIBRARIES ${LIBRARIES})
endfunction()

# Sets RESULT to the paths, made absolute.
function(troupe_absolute RESULT)
  set(result "")
  foreach(path IN LISTS ARGN)
    get_filename_component(path "${path}" ABSOLUTE)
    list(APPEND result "${path}")
  endforeach()
  set(${RESULT} ${result} PARENT_SCOPE)
endfunction()

# Sets RESULT to the name under which FILE is imported: its path from the first of the roots
# that contains it. protoc decides in the same way.
function(troupe_proto_name RESULT FILE)
  foreach(root IN LISTS ARGN)
    cmake_path(IS_PREFIX root "${FILE}" is_inside)
    if(is_inside)
      cmake_path(RELATIVE_PATH FILE BASE_DIRECTORY "${root}" OUTPUT_VARIABLE name)
      set(${RESULT} "${name}" PARENT_SCOPE)
      return()
    endif()
  endforeach()
  message(FATAL_ERROR
    "${FILE} is outside of ${CMAKE_CURRENT_SOURCE_DIR}; name its folder in PROTO_DIRS")
endfunction()

# Sets RESULT to the program that protoc starts as the plugin. protoc knows no emulator, so a
# generator that was built for another processor needs a script.
function(troupe_plugin RESULT)
  set(${RESULT} "$<TARGET_FILE:troupe::generator>" PARENT_SCOPE)
  get_property(emulator TARGET troupe::generator PROPERTY CROSSCOMPILING_EMULATOR)
  if(NOT (CMAKE_CROSSCOMPILING AND emulator))
    return()
  endif()
  set(script "${CMAKE_BINARY_DIR}/protoc-gen-troupe$<CONFIG>.sh")
  set(${RESULT} "${script}" PARENT_SCOPE)
  get_property(is_written GLOBAL PROPERTY TROUPE_PLUGIN_SCRIPT)
  if(NOT is_written)
    set_property(GLOBAL PROPERTY TROUPE_PLUGIN_SCRIPT ON)
    list(JOIN emulator "' '" words)
    file(GENERATE OUTPUT "${script}"
      CONTENT "#!/bin/sh\nexec '${words}' '$<TARGET_FILE:troupe::generator>'\n"
      FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  endif()
endfunction()

# troupe_generate(TARGET hello.proto ... [PROTO_DIRS proto ...] [LIBRARIES ...])
#
# Adds the classes for these files to the target, and to those that link to it.
function(troupe_generate TARGET)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "PROTO_DIRS;LIBRARIES")
  get_property(protoc GLOBAL PROPERTY TROUPE_PROTOC)
  get_property(options_dir GLOBAL PROPERTY TROUPE_PROTO_DIR)
  troupe_absolute(files ${arg_UNPARSED_ARGUMENTS})
  troupe_absolute(roots ${arg_PROTO_DIRS} .)
  foreach(root IN LISTS roots)
    if(NOT IS_DIRECTORY "${root}")
      message(FATAL_ERROR "${TARGET}: PROTO_DIRS names ${root}, which is no folder")
    endif()
  endforeach()

  set(import_dirs ${roots})
  set(import_files ${files})
  foreach(library IN LISTS arg_LIBRARIES)
    if(TARGET ${library})
      get_property(its_dirs TARGET ${library} PROPERTY TROUPE_IMPORT_DIRS)
      get_property(its_files TARGET ${library} PROPERTY TROUPE_IMPORT_FILES)
      list(APPEND import_dirs ${its_dirs})
      list(APPEND import_files ${its_files})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES import_dirs)
  set_property(TARGET ${TARGET} APPEND PROPERTY TROUPE_IMPORT_DIRS ${import_dirs})
  set_property(TARGET ${TARGET} APPEND PROPERTY TROUPE_IMPORT_FILES ${import_files})
  list(TRANSFORM import_dirs PREPEND "--proto_path=" OUTPUT_VARIABLE import_flags)

  set(generated_dir "${CMAKE_CURRENT_BINARY_DIR}/${TARGET}_generated")
  file(MAKE_DIRECTORY "${generated_dir}")
  troupe_plugin(plugin)
  foreach(file IN LISTS files)
    troupe_proto_name(name "${file}" ${roots})
    cmake_path(REMOVE_EXTENSION name LAST_ONLY OUTPUT_VARIABLE stem)
    set(outputs "")
    foreach(ending IN ITEMS pb.cc pb.h troupe.cc troupe.h)
      list(APPEND outputs "${generated_dir}/${stem}.${ending}")
    endforeach()
    add_custom_command(
      OUTPUT ${outputs}
      COMMAND "${protoc}" "--plugin=protoc-gen-troupe=${plugin}"
        "--cpp_out=${generated_dir}" "--troupe_out=${generated_dir}" ${import_flags}
        "--proto_path=${options_dir}" "${file}"
      DEPENDS ${import_files} troupe::generator # The file may import any of them.
      COMMENT "Generating the classes of ${name}"
      VERBATIM)
    # Most of the time of both sources goes to the same headers.
    set(both "${generated_dir}/${stem}.both.cc")
    cmake_path(GET stem FILENAME leaf)
    file(CONFIGURE OUTPUT "${both}" @ONLY
      CONTENT "#include \"@leaf@.pb.cc\"\n#include \"@leaf@.troupe.cc\"\n")
    if(DEFINED TROUPE_FOLDERS) # In the source tree of troupe.
      troupe_generated(${TARGET} ${outputs})
      troupe_compile(${TARGET} 1 "${both}")
    else()
      set_source_files_properties(${outputs} PROPERTIES HEADER_FILE_ONLY ON)
      target_sources(${TARGET} PRIVATE ${outputs} "${both}")
    endif()
    # The warnings of the program are not meant for Protobuf's code.
    set_property(SOURCE "${both}" APPEND PROPERTY COMPILE_OPTIONS -w)
    set_property(SOURCE "${both}" PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
  endforeach()
  target_include_directories(${TARGET} SYSTEM PUBLIC "${generated_dir}")
endfunction()
