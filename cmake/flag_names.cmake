# Writes the sorted names of the tools' options, by which the compiler checks their lookups
# (src/tools/arguments/flag_name.h). An unchanged list keeps its file, so that nothing is compiled again.
#   cmake -DTOOLS=src/tools -DOUTPUT=flag_names.inc -P flag_names.cmake
# SPDX-License-Identifier: Apache-2.0
file(GLOB_RECURSE FILES ${TOOLS}/*.cc ${TOOLS}/*.h)
list(FILTER FILES EXCLUDE REGEX "_test\\.cc$")
set(NAMES)
foreach(FILE ${FILES})
  file(READ ${FILE} TEXT)
  string(REGEX MATCHALL "\\.name = \"--?[A-Za-z0-9.-]+\"" FOUND "${TEXT}")
  list(APPEND NAMES ${FOUND})
endforeach()
list(TRANSFORM NAMES REPLACE "^\\.name = \"--?(.+)\"$" "\\1")
list(REMOVE_DUPLICATES NAMES)
list(SORT NAMES)
list(JOIN NAMES "\",\n\"" NAMES)
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "\"@NAMES@\",\n" @ONLY)
