// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of `castellan dev`. options.cc reads its values.

#include "tools/tools.h"

namespace castellan::cli {

ToolSpec dev_spec() {
  std::vector<Option> options{
      {.name = "--nodes",
       .value = "NODES",
       .choices = "1|3",
       .help = "The number of nodes. Three nodes have replication factor 3. Default: 1, or 3 if --data has a cluster."},
      {.name = "--port",
       .value = "PORT",
       .help = "The port for clients. The controller and the other nodes use the following ports. 0 selects free "
               "ports. Default: 9092, or the port of the previous run in --data."},
      {.name = "--http-port",
       .value = "HTTP_PORT",
       .help = "The port of the first node's web page and metrics, 0 for a free port, or off. Default: the first free "
               "port from 8080, or any free port with --port 0."},
      {.name = "--data",
       .value = "DATA",
       .help = "The folder for the data, which is kept. Default: a temporary folder, which is deleted at the end."},
      {.name = "--topic",
       .value = "TOPIC",
       .repeated = true,
       .help = "Creates a topic unless it exists: NAME or NAME:PARTITIONS, and then its settings, as in "
               "orders:6,cleanup.policy=compact. May be repeated."},
      {.name = "--user",
       .value = "USER",
       .repeated = true,
       .help = "Creates a SCRAM user, as NAME:PASSWORD. Clients must then log in. May be repeated."},
      {.name = "--tls", .help = "Clients must use TLS. The certificates are signed by a generated authority."},
      {.name = "--acls",
       .help = "Enforces ACLs. The first --user is a super user, and the others have only what ACLs allow."},
      {.name = "--container-host",
       .value = "CONTAINER_HOST",
       .help = "Adds a listener for clients in containers: HOST or HOST:PORT, as they reach this machine. It listens "
               "on that IPv4 address, or on all interfaces if HOST is a name. Default port: 29092."},
      {.name = "--logs",
       .value = "LOGS",
       .help = "The folder for the nodes' logs, which are kept, or - for standard output. Default: the data folder."},
      {.name = "--override",
       .value = "OVERRIDE",
       .repeated = true,
       .help = "A server setting for this run, as KEY=VALUE. Applies to every node. May be repeated."},
      {.name = "--tiered", .help = "Enables tiered storage, with a directory in the data folder as the store."},
      {.name = "--json",
       .help = "Prints one line of JSON with the addresses and the client settings when clients can produce and join "
               "groups."},
      {.name = "--control",
       .help = "Reads commands from standard input: stop ID, kill ID, start ID and restart ID. Prints one line when "
               "a command has finished. Implies --stop-on-eof."},
      {.name = "--stop-on-eof",
       .help = "Stops when standard input is closed, so that the nodes end with the program that started them."},
      {.name = "--timeout",
       .value = "TIMEOUT",
       .type = Option::Type::seconds,
       .help = "How long to wait until the cluster is ready: seconds, or a time such as 2m. Default: 60."}};
  return {
      .program = "castellan dev",
      .purpose =
          "Formats and runs a node or a cluster for development and tests, until Ctrl-C or SIGTERM. It needs no "
          "configuration file. The nodes and their web pages listen on the loopback interface only, unless "
          "--container-host is given.",
      .commands = {{.options = std::move(options)}},
      .native = {.note = "For pytest, Castellan's Python wheel has the fixtures castellan_node and castellan_cluster. "
                         "'pytest --fixtures' describes them.",
                 .examples = {
                     {"Start one node on localhost:9092, with temporary data", "castellan dev"},
                     {"Start three nodes that keep their data, and create a topic with six partitions",
                      "castellan dev --nodes 3 --data ./cluster --topic orders:6"},
                     {"Start a node with TLS, a SCRAM user and ACLs", "castellan dev --tls --user admin:secret --acls"},
                     {"Start a node for a test on a free port, and print its address when it is ready",
                      "castellan dev --port 0 --json --override auto.create.topics.enable=false"}}}};
}

}  // namespace castellan::cli
