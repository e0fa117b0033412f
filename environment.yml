# SPDX-License-Identifier: Apache-2.0
# The compiler and the libraries from conda-forge, for a machine without apt or without root.
#
#   conda env create -f environment.yml && conda activate castellan && make run
name: castellan
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gxx>=16
  - ccache
  - cmake>=4.4
  - git
  - make
  - ninja
  - pkg-config
  - python=3.14
  - cli11
  - fmt
  - gtest
  - isa-l
  - krb5
  - libboost-headers>=1.81
  - libcurl>=7.85
  - libdeflate
  - libedit
  - lz4-c
  - nlohmann_json
  - openssl>=3
  - pcre2
  - pugixml
  - re2
  - snappy
  - spdlog>=1.12 # Older builds contain their own copy of fmt.
  - xxhash
  - zlib
  - zstd
