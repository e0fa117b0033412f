// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/files.h"

#include <algorithm>
#include <array>

namespace castellan::web_ui {
namespace {

#include "server/web_ui/embedded.inc"

constexpr std::array files{
    File{"/", "text/html; charset=utf-8", index_html},
    File{"/login", "text/html; charset=utf-8", login_html},
    File{"/login.css", "text/css; charset=utf-8", login_css},
    File{"/login.js", "text/javascript; charset=utf-8", login_js},
    File{"/session.js", "text/javascript; charset=utf-8", session_js},
    File{"/page.css", "text/css; charset=utf-8", page_css},
    File{"/page.js", "text/javascript; charset=utf-8", page_js},
    File{"/elements.js", "text/javascript; charset=utf-8", elements_js},
    File{"/history", "text/html; charset=utf-8", history_html},
    File{"/history.js", "text/javascript; charset=utf-8", history_js},
    File{"/records", "text/html; charset=utf-8", records_html},
    File{"/records.css", "text/css; charset=utf-8", records_css},
    File{"/records.js", "text/javascript; charset=utf-8", records_js},
    File{"/record_list.js", "text/javascript; charset=utf-8", record_list_js},
    File{"/record_row.js", "text/javascript; charset=utf-8", record_row_js},
    File{"/fields.js", "text/javascript; charset=utf-8", fields_js},
    File{"/formats.js", "text/javascript; charset=utf-8", formats_js},
    File{"/binary.js", "text/javascript; charset=utf-8", binary_js},
    File{"/avro.js", "text/javascript; charset=utf-8", avro_js},
    File{"/protobuf.js", "text/javascript; charset=utf-8", protobuf_js},
    File{"/schemas.js", "text/javascript; charset=utf-8", schemas_js},
    File{"/icon.svg", "image/svg+xml", icon_svg},
};

}  // namespace

const File* file_at(std::string_view path) {
  const auto* found = std::ranges::find(files, path, &File::path);
  return found == files.end() ? nullptr : found;
}

}  // namespace castellan::web_ui
