# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# Finds the headers of the libraries that have no CMake package and no pkg-config file on some systems.

# Defines the target castellan::NAME, and the cache variable NAME_INCLUDE_DIR.
function(castellan_find_headers NAME HEADER)
  find_path(${NAME}_INCLUDE_DIR ${HEADER})
  if(NOT ${NAME}_INCLUDE_DIR)
    message(FATAL_ERROR "The header ${HEADER} is missing. Run scripts/setup build, or set -D${NAME}_INCLUDE_DIR=FOLDER.")
  endif()
  string(TOLOWER castellan::${NAME} LIBRARY)
  add_library(${LIBRARY} INTERFACE IMPORTED)
  target_include_directories(${LIBRARY} INTERFACE ${${NAME}_INCLUDE_DIR})
endfunction()

castellan_find_headers(snappy snappy.h)
castellan_find_headers(xxhash xxhash.h)
castellan_find_headers(Boost boost/version.hpp)
file(STRINGS ${Boost_INCLUDE_DIR}/boost/version.hpp BOOST_VERSION REGEX "^#define BOOST_LIB_VERSION ")
string(REGEX REPLACE "^.*\"([0-9]+)_([0-9]+).*$" "\\1.\\2" BOOST_VERSION "${BOOST_VERSION}")
if(BOOST_VERSION VERSION_LESS 1.81)
  message(FATAL_ERROR "${Boost_INCLUDE_DIR} has Boost ${BOOST_VERSION}, and the build needs 1.81 or newer. "
                      "Run scripts/setup build, or set -DBoost_INCLUDE_DIR=FOLDER.")
endif()
