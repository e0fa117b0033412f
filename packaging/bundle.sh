# SPDX-License-Identifier: Apache-2.0
# Takes files of this Debian system along, for the tarball and the image, and keeps account of whose they are.
# After start.sh.

libraries=/usr/lib/$(gcc -print-multiarch)
loader=$(readelf -l "$program" | sed -n 's/.*interpreter: \(.*\)]/\1/p')
bundled=()

# bundle DIR FILE...
bundle() {
  mkdir -p "$1"
  cp -rL -t "$@"
  bundled+=("${@:2}")
}

# bundle_libraries DIR PROGRAM...: all that they are linked with, and what is loaded on demand: libcurl for OAuth,
# libedit for the metadata shell, and OpenSSL's ciphers for old keystores.
bundle_libraries() {
  local linked on_demand=("$libraries/libcurl.so.4" "$libraries/libedit.so.2")
  linked=$(ldd "${@:2}" "${on_demand[@]}" | awk '$2 == "=>" { print ($3 == "not" ? $1 : $3) }' | sort -u)
  # shellcheck disable=SC2086  # a word each
  bundle "$1" $linked "${on_demand[@]}"
  bundle "$1/ossl-modules" "$libraries/ossl-modules/legacy.so"
}

# Prints the Debian packages of all that was bundled. dpkg knows some files under /usr and others without it.
bundled_packages() {
  local paths=("${bundled[@]#/usr}")
  dpkg-query --search "${paths[@]/#/*}" | sed -n '/^diversion /!s/: .*//p' | tr -s ', ' '\n' | sort -u
}

# bundle_licences DIR: theirs, and those of the libraries that are compiled into the program.
bundle_licences() {
  local packages package
  packages="$(bundled_packages) libboost1.81-dev libcli11-dev nlohmann-json3-dev libxxhash-dev"
  mkdir -p "$1"
  cp -r /usr/share/common-licenses "$1"
  for package in $packages; do cp "/usr/share/doc/${package%:*}/copyright" "$1/${package%:*}"; done
  {
    echo "Unchanged parts of these Debian packages are included. On Debian, the command beside each gets its source."
    # shellcheck disable=SC2086  # a word each
    dpkg-query --show --showformat '${Package}: apt-get source ${source:Package}=${source:Version}\n' $packages
  } > "$1/SOURCES"
}
