# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# Adds the protections of Debian's `hardening=+all` to castellan_flags. All presets have them, so that the tests run
# what is released.

option(CASTELLAN_HARDENING "add the hardening flags; OFF leaves them to CXXFLAGS and LDFLAGS" ON)

# The build id ties a program to its separate debug symbols (packaging/symbols/build).
target_link_options(castellan_flags INTERFACE LINKER:--build-id)
if(NOT CASTELLAN_HARDENING)
  return()
endif()

# CMAKE_POSITION_INDEPENDENT_CODE would give the libraries the slower -fPIC, and another precompiled header than the programs.
target_compile_options(castellan_flags INTERFACE -fPIE)
target_link_options(castellan_flags INTERFACE -pie)
target_compile_options(castellan_flags INTERFACE -fstack-protector-strong -fstack-clash-protection -Werror=format-security)
target_link_options(castellan_flags INTERFACE LINKER:-z,relro,-z,now,-z,noexecstack)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  target_compile_options(castellan_flags INTERFACE -fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  target_compile_options(castellan_flags INTERFACE -mbranch-protection=standard)   # ARMv8.0 ignores these instructions
endif()

# _FORTIFY_SOURCE needs optimisation, and hides calls from the sanitizers. A level in CXXFLAGS has priority.
string(TOUPPER "${CMAKE_BUILD_TYPE}" BUILD_TYPE)
set(FLAGS " ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${BUILD_TYPE}}")
string(REGEX MATCHALL " -O[^ ]*" LEVELS " -O0${FLAGS}")
list(POP_BACK LEVELS LEVEL)
if(NOT LEVEL STREQUAL " -O0" AND NOT CASTELLAN_SANITIZE AND NOT FLAGS MATCHES "_FORTIFY_SOURCE")
  # Ubuntu's compiler defines its own level, which a second definition would conflict with.
  set(OPTIMISED "$<NOT:$<BOOL:$<TARGET_PROPERTY:CASTELLAN_UNOPTIMISED>>>")
  target_compile_options(castellan_flags INTERFACE "$<${OPTIMISED}:-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2>")
endif()
