// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metrics of requests, connections, authorization and quotas.
// common/metrics/table.inc explains the rows.

SECTION("Requests",
    "Times are histograms. Apache Kafka reports quantiles. Queue, local, remote and send time add up to the total "
    "time. A response waits in no queue, so ResponseQueueTimeMs has no counterpart.")
COUNTER(kafka_network_requestmetrics_requests_total, "request,listener",
    "kafka.network:type=RequestMetrics,name=RequestsPerSec",
    "Completed requests.")
COUNTER(kafka_network_requestmetrics_errors_total, "request,error",
    "kafka.network:type=RequestMetrics,name=ErrorsPerSec",
    "Error codes in responses, including `NONE`. A response counts once for each of its error code fields, such as "
    "one per partition.")
HISTOGRAM(kafka_network_requestmetrics_totaltimems, "request,listener",
    "kafka.network:type=RequestMetrics,name=TotalTimeMs",
    "Time from the arrival of a whole request until its response is sent. The time of a fetch includes its wait for "
    "data.")
HISTOGRAM(kafka_network_requestmetrics_requestqueuetimems, "request,listener",
    "kafka.network:type=RequestMetrics,name=RequestQueueTimeMs",
    "Time that a request waited for its event loop after it was read.")
HISTOGRAM(kafka_network_requestmetrics_localtimems, "request,listener",
    "kafka.network:type=RequestMetrics,name=LocalTimeMs",
    "Time in the request's handler.")
HISTOGRAM(kafka_network_requestmetrics_remotetimems, "request,listener",
    "kafka.network:type=RequestMetrics,name=RemoteTimeMs",
    "Time from the end of the handler until the response: waiting for replicas, data, a disk, the controller or "
    "another thread.")
HISTOGRAM(kafka_network_requestmetrics_responsesendtimems, "request,listener",
    "kafka.network:type=RequestMetrics,name=ResponseSendTimeMs",
    "Time to write the response to the socket.")
HISTOGRAM(kafka_network_requestmetrics_throttletimems, "request,listener",
    "kafka.network:type=RequestMetrics,name=ThrottleTimeMs",
    "Time for which a quota muted the connection after the response. It is not part of the total time.")

COUNTER(castellan_request_limit_exceeded_total, "limit", "",
    "Requests that exceeded a [limit](request-limits.md).")
GAUGE(castellan_request_memory_bytes, "", "",
    "Memory that requests and their responses have claimed. Those of up to 64 KiB do not count.")
GAUGE(castellan_stored_state_memory_bytes, "", "",
    "Memory in use, less the claims of requests. Far below its limit, it includes memory that was freed.")
GAUGE(castellan_memory_limit_bytes, "use", "",
    "The usable memory (`process`), and the [limits](../operations/sizing.md#memory) of `requests` and `stored_state`.")
GAUGE(castellan_fetch_session_cache_bytes, "", "",
    "Memory of the fetch sessions.")

SECTION("Connections", "")
GAUGE(kafka_server_socket_server_metrics_connection_count, "listener",
    "kafka.server:type=socket-server-metrics, connection-count",
    "Open connections.")
COUNTER(kafka_server_socket_server_metrics_connection_creation_total, "listener",
    "kafka.server:type=socket-server-metrics, connection-creation-total",
    "Connections accepted.")
COUNTER(kafka_server_socket_server_metrics_incoming_byte_total, "listener",
    "kafka.server:type=socket-server-metrics, incoming-byte-total",
    "Bytes of requests.")
COUNTER(kafka_server_socket_server_metrics_outgoing_byte_total, "listener",
    "kafka.server:type=socket-server-metrics, outgoing-byte-total",
    "Bytes of responses.")
COUNTER(kafka_server_socket_server_metrics_successful_authentication_total, "listener",
    "kafka.server:type=socket-server-metrics, successful-authentication-total",
    "Connections that authenticated.")
COUNTER(kafka_server_socket_server_metrics_failed_authentication_total, "listener",
    "kafka.server:type=socket-server-metrics, failed-authentication-total",
    "Handshakes and logins that failed.")
COUNTER(kafka_server_socket_server_metrics_successful_reauthentication_total, "listener",
    "kafka.server:type=socket-server-metrics, successful-reauthentication-total",
    "Successful reauthentications.")
COUNTER(kafka_server_socket_server_metrics_failed_reauthentication_total, "listener",
    "kafka.server:type=socket-server-metrics, failed-reauthentication-total",
    "Failed reauthentications.")
COUNTER(kafka_server_socket_server_metrics_expired_connections_killed_count, "listener",
    "kafka.server:type=socket-server-metrics, expired-connections-killed-count",
    "Connections closed because their session had expired.")
COUNTER(castellan_connections_refused_total, "listener", "",
    "Connections closed for invalid input or by a connection limit.")
COUNTER(castellan_http_connections_closed_total, "reason", "",
    "Connections to the HTTP port that were closed to stay within a limit. The reason is `connections` or `unsent_bytes`.")
COUNTER(castellan_http_logins_total, "result", "",
    "Password checks at the HTTP port. The result is `success`, `failure` or `throttled`.")
GAUGE(castellan_certificate_valid_seconds, "listener,store,subject,serial", "",
    "Time until the certificate expires. Negative after that.")

SECTION("Authorization and quotas",
    "Rate, limit and throttle time cover only the 1,000 quota entities that are closest to their limit.")
GAUGE(castellan_acls, "", "",
    "ACLs in force on this node.")
COUNTER(castellan_authorization_denials_total, "", "",
    "Denied operations. Resources that are only filtered from a listing do not count.")
COUNTER(castellan_audit_events_dropped_total, "", "",
    "Events that the audit log lacks, because their client exceeded its rate or the file could not be written.")
COUNTER(castellan_quota_throttled_total, "quota", "",
    "Throttled requests.")
GAUGE(castellan_quota_rate, "quota,user,client_id", "",
    "Usage of a quota, in its unit.")
GAUGE(castellan_quota_limit, "quota,user,client_id", "",
    "Limit of a quota, in its unit.")
COUNTER(castellan_quota_throttle_seconds_total, "quota,user,client_id", "",
    "Throttle time of a quota entity.")

SECTION("Client metrics",
    "The counts are summed over [client instances](../internals/protocols/client-metrics.md).")
GAUGE(kafka_server_client_metrics_instance_count, "", "kafka.server:type=client-metrics, instance-count",
    "Known client instances.")
COUNTER(kafka_server_client_metrics_unknown_subscription_request_total, "",
    "kafka.server:type=client-metrics, unknown-subscription-request-count",
    "Pushes with an unknown subscription id.")
COUNTER(kafka_server_client_metrics_throttle_total, "", "kafka.server:type=client-metrics, throttle-count",
    "Telemetry requests that came before their interval had passed.")
COUNTER(kafka_server_client_metrics_plugin_export_total, "", "kafka.server:type=client-metrics, plugin-export-count",
    "Accepted pushes.")
COUNTER(kafka_server_client_metrics_plugin_error_total, "", "kafka.server:type=client-metrics, plugin-error-count",
    "Pushes that could not be decompressed.")
COUNTER(castellan_client_metrics_bytes_total, "", "",
    "Decompressed bytes of accepted pushes.")
