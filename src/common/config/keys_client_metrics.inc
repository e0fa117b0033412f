// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What can be set for one client metrics subscription. A row: name, type, default, importance, how it is changed at run time, limit, what it is for.
// hidden(): works, but is not described unless it is set. Included by table.cc.

key("interval.ms", INT, "300000", MEDIUM, cluster_wide, any(),
    "Interval between pushes of the clients that match."),
key("match", LIST, "", MEDIUM, cluster_wide, list(),
    "Selects the clients, as name=regular expression. All entries must match."),
key("metrics", LIST, "", MEDIUM, cluster_wide, list(),
    "Prefixes of the names of metrics to push. * means all."),
