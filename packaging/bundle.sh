# SPDX-License-Identifier: Apache-2.0
# Takes files of a Debian system along, for the tarball and the image, and keeps account of whose they are.
# The system is this machine, or the sysroot of the selected program. Paths do not include $sysroot. After start.sh.

# Begins the bundle of the selected program. Sets $libraries, $loader and $runtime.
start_bundle() {
  runtime=$(dirname "$program")/runtime # It exists if the program has its own C++ runtime (cmake/compiler.cmake).
  libraries=/usr/lib/$machine-linux-gnu
  loader=$(readelf -l "$program" | sed -n 's/.*interpreter: \(.*\)]/\1/p')
  bundled=()
}

query_packages() { dpkg-query ${sysroot:+"--admindir=$sysroot/var/lib/dpkg"} "$@"; }

# linked_libraries FILE...: as ldd, which cannot read a program of another architecture. Fails if a library is missing.
# Leaves out the program's own C++ runtime, which scripts/install-tree has copied.
linked_libraries() {
  local file name path
  for file in "$@"; do ${EMULATOR:+"$EMULATOR"} "$sysroot$loader" --list "$file"; done |
    awk '$2 == "=>" && $1 !~ /^\// { print $1, $3 }' |
    while read -r name path; do [ -f "$runtime/$name" ] || echo "$path"; done | sort -u
}

# bundle DIR FILE...
bundle() {
  local files=("${@:2}")
  mkdir -p "$1"
  cp -rL -t "$1" "${files[@]/#/"$sysroot"}"
  bundled+=("${files[@]}")
}

# bundle_libraries DIR PROGRAM...: all that they are linked with, and what is loaded on demand: libcurl for OAuth and S3,
# libedit for the metadata shell, and OpenSSL's ciphers for old keystores.
bundle_libraries() {
  local linked on_demand=("$libraries/libcurl.so.4" "$libraries/libedit.so.2")
  linked=$(linked_libraries "${@:2}" "${on_demand[@]}")
  # shellcheck disable=SC2086  # a word each
  bundle "$1" $linked "${on_demand[@]}"
  bundle "$1/ossl-modules" "$libraries/ossl-modules/legacy.so"
}

# Prints the Debian packages of all that was bundled. dpkg knows some files under /usr and others without it.
bundled_packages() {
  local paths=("${bundled[@]#/usr}")
  query_packages --search "${paths[@]/#/*}" | sed -n '/^diversion /!s/: .*//p' | tr -s ', ' '\n' | sort -u
}

# bundle_licences DIR: theirs, and those of the libraries that are compiled into the program.
bundle_licences() {
  local packages package boost
  boost=$(query_packages --search /usr/include/boost/version.hpp) # The package's name has Boost's version.
  packages="$(bundled_packages) ${boost%%:*} nlohmann-json3-dev libxxhash-dev libpugixml-dev"
  mkdir -p "$1"
  cp -r "$sysroot/usr/share/common-licenses" "$1"
  for package in $packages; do cp "$sysroot/usr/share/doc/${package%:*}/copyright" "$1/${package%:*}"; done
  {
    echo "Unchanged parts of these Debian packages are included. On Debian, the command beside each gets its source."
    # shellcheck source=/dev/null  # of the machine that builds
    (. "$sysroot/usr/lib/os-release" && echo "The packages are those of $ID ${VERSION_ID:-unstable}.")
    # shellcheck disable=SC2086  # a word each
    query_packages --show --showformat '${Package}: apt-get source ${source:Package}=${source:Version}\n' $packages
  } > "$1/SOURCES"
  [ -d "$runtime" ] || return 0
  local compiler release
  read -r compiler release < "$runtime/COMPILER"
  [ "$compiler" = GNU ] || refuse "$program has the C++ runtime of an unknown release of GCC. Build it with GCC"
  cp "$sysroot/usr/share/doc/libstdc++6/copyright" "$1/gcc" # It has the GCC Runtime Library Exception.
  echo "libstdc++ and libgcc_s are from GCC $release. https://gcc.gnu.org/releases.html has its source." >> "$1/SOURCES"
}
