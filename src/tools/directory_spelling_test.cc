// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/directory_spelling.h"

#include <gtest/gtest.h>

#include "system/io/memory/memory_file_system.h"

namespace castellan::cli {
namespace directory_spelling_test {

class DirectorySpelling : public testing::Test {
 protected:
  std::string settled(const std::string& given) {
    server_.log_dirs = {given};
    server_.metadata_log_dir = given;
    settle_directory_names(server_, files_);
    EXPECT_EQ(server_.log_dirs.front(), server_.metadata_log_dir);
    return server_.metadata_log_dir;
  }

  io::MemoryFileSystem files_;
  config::ServerConfig server_;
};

TEST_F(DirectorySpelling, AFolderThatApacheKafkaMadeIsFound) {
  ASSERT_TRUE(files_.make_directories("/data/bÃ¼ro"));
  EXPECT_EQ(settled("/data/büro"), "/data/bÃ¼ro");
  EXPECT_TRUE(server_.warnings.empty());
}

TEST_F(DirectorySpelling, AFolderWithALatin1NameIsFound) {
  ASSERT_TRUE(files_.make_directories("/data/b\xfcro"));
  EXPECT_EQ(settled("/data/büro"), "/data/b\xfcro");
}

TEST_F(DirectorySpelling, OurOwnGoesFirst) {
  ASSERT_TRUE(files_.make_directories("/data/bÃ¼ro"));
  ASSERT_TRUE(files_.make_directories("/data/büro"));
  EXPECT_EQ(settled("/data/büro"), "/data/büro");
}

TEST_F(DirectorySpelling, WhereNeitherIsThereBothAreNamed) {
  EXPECT_EQ(settled("/data/büro"), "/data/büro");
  ASSERT_EQ(server_.warnings.size(), 1);
  EXPECT_NE(server_.warnings.front().find("/data/bÃ¼ro"), std::string::npos);
}

TEST_F(DirectorySpelling, PlainNamesStay) {
  EXPECT_EQ(settled("/data/office"), "/data/office");
  EXPECT_TRUE(server_.warnings.empty());
}

}  // namespace directory_spelling_test
}  // namespace castellan::cli
