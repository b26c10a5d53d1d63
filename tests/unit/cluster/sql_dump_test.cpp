// acceptance/imports loads what the real pg_dump writes.
#include "cluster/transfer/sql_dump.h"

#include <array>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"

namespace terrace::cluster {
namespace {

constexpr const char* kDumpStart =
    "--\n-- PostgreSQL database dump\n--\n-- Name: t; Type: TABLE; Schema: public; Owner: a\n";
constexpr const char* kDumpEnd = "-- PostgreSQL database dump complete\n";
// As statements, each of these lines would be left out or changed.
constexpr const char* kDecoys =
    "\nALTER TABLE t OWNER TO a;\nCOMMIT;\n-- Name: t; Type: ACL; Schema: -; Owner: a\nCREATE SCHEMA b;\nSET ROLE a;\n";

Result<std::string, std::string> prepare_in_pieces(std::string_view dump, Random& random) {
  SqlDump sql;
  std::string output;
  while (!dump.empty()) {
    const size_t length = std::min<size_t>(dump.size(), 1 + (random.next_u64() % (random.uniform() < 0.5 ? 4 : 9000)));
    const Result<std::string, std::string> piece = sql.feed(dump.substr(0, length));
    if (!piece.ok()) return piece;
    output += *piece;
    dump.remove_prefix(length);
  }
  const Result<std::string, std::string> rest = sql.finish();
  return rest.ok() ? output + *rest : rest;
}

TEST(SqlDump, LeavesOutStatementsAndNeverData) {
  const std::string decoys = kDecoys;
  const std::array<std::string, 9> kept = {
      "INSERT INTO t VALUES ('a\\', 'it''s;" + decoys + "\\connect a\n');\n",
      "INSERT INTO t VALUES (E'a''\\';" + decoys + "\\\\');\n",
      "CREATE FUNCTION f(int) AS $_$ $1 $$;" + decoys + "' $$_$;\n",
      "CREATE FUNCTION g(a$b$ int) RETURN $1 || ';" + decoys + "';\n",
      "CREATE TABLE \"it's;" + decoys + "\" ();\n",
      "COPY t (a) FROM stdin;" + decoys + "' $$ \\N\n\\\\.\n\\.\n",
      "COPY t (a) FROM stdin;\r\n" + std::string(16384, 'a') + "\\.\r\nCOMMIT;\r\n\\.\r\n",
      "ALTER TABLE t ADD CHECK (a = ' OWNER TO b');\n",
      "INSERT INTO t VALUES ('" + std::string(40000, ';') + decoys + "');\n"};
  const std::array<std::string, 6> dropped = {"ALTER TABLE \"it's\" OWNER TO \"a; b\";\n",
                                              "BEGIN;\n",
                                              "COMMIT;\r\n",
                                              "\\restrict abc\n",
                                              "SET SESSION AUTHORIZATION 'a';\n",
                                              "SET default_tablespace = fast;\n"};
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SeededRandom random(seed);
    std::string dump = kDumpStart, expected = kDumpStart;
    for (int i = 0; i < 8; ++i) {
      const std::string& statement = kept.at(random.next_u64() % kept.size());
      dump += statement + dropped.at(random.next_u64() % dropped.size());
      expected += statement;
    }
    ASSERT_EQ(prepare_in_pieces(dump + kDumpEnd, random).value_or("refused"), expected + kDumpEnd + "\n") << seed;
    ASSERT_FALSE(prepare_in_pieces(dump.substr(0, random.next_u64() % dump.size()), random).ok()) << seed;
  }
}

TEST(SqlDump, RefusesCommandsOfPsqlAndAnEndInsideOfData) {
  SeededRandom random(1);
  for (const std::string& middle :
       std::vector<std::string>{"\\! id\n", "SELECT 1 \\gexec\n", "COPY t FROM stdin;\n", "SELECT '\n", {'\0', '\n'}})
    EXPECT_FALSE(prepare_in_pieces(kDumpStart + middle + kDumpEnd, random).ok()) << middle;
}

}  // namespace
}  // namespace terrace::cluster
