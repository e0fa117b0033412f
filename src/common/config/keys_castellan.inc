// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What Apache Kafka does not have. A row: name, type, default, importance, how it is changed at run time, limit, what it is for.
// hidden(): DescribeConfigs does not show it unless it is set, so that descriptions stay equal. Included by table.cc.

hidden("castellan.http.address", STRING, "", LOW, read_only, any(),
    "host:port where /metrics, /ready, /live and the cluster's page are served over plain HTTP to whoever can connect; an empty host is every interface, empty is off."),
hidden("castellan.http.page.enable", BOOLEAN, null, LOW, read_only, any(),
    "Whether castellan.http.address serves the page, which shows nodes, topics and groups without a login. Not set: only where there is no authorizer."),
hidden("castellan.log.scrub.bytes.per.second", LONG, "2097152", LOW, read_only, at_least(0),
    "How fast the broker reads its logs again in the background to find damage. 0 turns the scrub off."),
