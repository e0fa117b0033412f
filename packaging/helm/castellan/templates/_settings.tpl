{{- /* SPDX-License-Identifier: Apache-2.0 */}}

{{/* A dict as the lines of a properties file. Helm reads every number as a float, which is exact below 2^53. */}}
{{- define "castellan.properties" -}}
{{- range $key, $value := . }}
{{- if and (kindIs "float64" $value) (eq (floor $value) $value) }}
  {{- if ge (maxf $value (subf 0 $value)) 9007199254740992.0 }}
    {{- fail (printf "config: Helm has rounded the value of %s to %.0f. Put the number in quotes, or use --set-string" $key $value) }}
  {{- end }}
  {{- $value = int64 $value }}
{{- end -}}
{{ $key }}={{ toString $value | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" }}
{{ end -}}
{{- end -}}

{{/* Between nodes: mutual TLS if there is a certificate. Otherwise a password, if clients need one. */}}
{{- define "castellan.nodeProtocol" -}}
{{- if .Values.tls.secretName }}SSL{{ else if .Values.sasl.usersSecretName }}SASL_PLAINTEXT{{ else }}PLAINTEXT{{ end -}}
{{- end -}}

{{- define "castellan.clientProtocol" -}}
{{- if .Values.sasl.usersSecretName }}SASL_{{ end }}{{ if .Values.tls.secretName }}SSL{{ else }}PLAINTEXT{{ end -}}
{{- end -}}

{{- define "castellan.nodeLogin" -}}
org.apache.kafka.common.security.plain.PlainLoginModule required username="castellan-node" password="${dir:/etc/castellan/node:password}"
{{- end -}}

{{/* A node has the subject of this pod's certificate, or a listed one. A rule ends at `/`, and `@` starts a placeholder. */}}
{{- define "castellan.nodeRules" -}}
RULE:^@NODE_SUBJECT@$/castellan-node/
{{- range .Values.tls.nodeSubjects -}}
,RULE:^{{ regexQuoteMeta . | replace "/" "\\x2f" | replace "@" "\\x40" }}$/castellan-node/
{{- end -}}
{{- end -}}

{{/* What nodes and tools have in common, as YAML. A node reloads these files when the Secret changes. */}}
{{- define "castellan.secretSettings" -}}
config.providers: dir
config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
{{- if .Values.tls.secretName }}
ssl.keystore.type: PEM
ssl.keystore.key: ${dir:/etc/castellan/tls:tls.key}
ssl.keystore.certificate.chain: ${dir:/etc/castellan/tls:tls.crt}
ssl.truststore.type: PEM
ssl.truststore.certificates: ${dir:/etc/castellan/tls:ca.crt}
{{- end }}
{{- end -}}

{{/* The client settings of a tool that connects as a node, as YAML. */}}
{{- define "castellan.toolSettings" -}}
{{ include "castellan.secretSettings" . }}
security.protocol: {{ include "castellan.nodeProtocol" . }}
{{- if eq (include "castellan.nodeProtocol" .) "SASL_PLAINTEXT" }}
sasl.mechanism: PLAIN
sasl.jaas.config: '{{ include "castellan.nodeLogin" . }};'
{{- end }}
{{- end -}}

{{/* (list ROOT POOL): the settings that `config` cannot change, as YAML. `castellan pod prepare` fills in each @NAME@. */}}
{{- define "castellan.managedSettings" -}}
{{- $root := index . 0 }}{{ $pool := index . 1 }}{{ $values := $root.Values -}}
{{- $host := printf "@POD_NAME@.%s" (include "castellan.domain" $root) -}}
{{- $nodes := include "castellan.nodeProtocol" $root -}}
{{- $clients := include "castellan.clientProtocol" $root -}}
{{- $listeners := list }}{{ $advertised := list -}}
{{- if contains "broker" $pool.roles -}}
  {{- $listeners = list "CLIENT://:9092" "INTERNAL://:9091" -}}
  {{- $advertised = list (printf "CLIENT://%s:9092" $host) (printf "INTERNAL://%s:9091" $host) -}}
  {{- if $values.external.type -}}
    {{- $port := ternary "@NODE_PORT@" (int $values.external.port | toString) (eq $values.external.type "NodePort") -}}
    {{- $listeners = append $listeners "EXTERNAL://:9094" -}}
    {{- $advertised = append $advertised (printf "EXTERNAL://@EXTERNAL_HOST@:%s" $port) -}}
  {{- end -}}
{{- end -}}
{{- if contains "controller" $pool.roles -}}
  {{- $listeners = append $listeners "CONTROLLER://:9093" -}}
  {{- $advertised = append $advertised (printf "CONTROLLER://%s:9093" $host) -}}
{{- end -}}
process.roles: {{ $pool.roles }}
node.id: "@NODE_ID@"
log.dirs: /var/lib/kafka/data/log
castellan.http.address: ":9990"
listeners: {{ join "," $listeners }}
advertised.listeners: {{ join "," $advertised }}
listener.security.protocol.map: CLIENT:{{ $clients }},EXTERNAL:{{ $clients }},INTERNAL:{{ $nodes }},CONTROLLER:{{ $nodes }}
controller.listener.names: CONTROLLER
controller.quorum.bootstrap.servers: ${dir:/etc/castellan/members:controllers}
controller.quorum.auto.join.enable: {{ contains "controller" $pool.roles }}
{{- if contains "broker" $pool.roles }}
inter.broker.listener.name: INTERNAL
{{- if $values.rack.nodeLabel }}
broker.rack: "@RACK@"
{{- end }}
{{- end }}
{{- range list "internal" "controller" }}
{{- if eq $nodes "SSL" }}
listener.name.{{ . }}.ssl.client.auth: required
listener.name.{{ . }}.ssl.principal.mapping.rules: {{ include "castellan.nodeRules" $root | quote }}
{{- else if eq $nodes "SASL_PLAINTEXT" }}
listener.name.{{ . }}.sasl.enabled.mechanisms: PLAIN
listener.name.{{ . }}.plain.sasl.jaas.config: '{{ include "castellan.nodeLogin" $root }} user_castellan-node="${dir:/etc/castellan/node:password}";'
{{- end }}
{{- end }}
{{- if eq $nodes "SASL_PLAINTEXT" }}
sasl.mechanism.inter.broker.protocol: PLAIN
sasl.mechanism.controller.protocol: PLAIN
{{- end }}
{{- if $values.authorization.enabled }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: {{ prepend (default (list) $values.authorization.superUsers) "User:castellan-node" | join ";" | quote }}
{{- end }}
{{- end -}}

{{/* The settings that `config` overrides, as YAML. */}}
{{- define "castellan.defaultSettings" -}}
{{- $replicas := min 3 (int .Values.replicaCount) }}{{ $inSync := max 1 (sub $replicas 1) -}}
{{ include "castellan.secretSettings" . }}
default.replication.factor: {{ $replicas }}
min.insync.replicas: {{ $inSync }}
offsets.topic.replication.factor: {{ $replicas }}
transaction.state.log.replication.factor: {{ $replicas }}
transaction.state.log.min.isr: {{ $inSync }}
share.coordinator.state.topic.replication.factor: {{ $replicas }}
share.coordinator.state.topic.min.isr: {{ $inSync }}
{{- /* YAML reads `off` as false. */}}
castellan.balance.mode: {{ .Values.balance.mode | default "off" | quote }}
{{- $tiered := default (dict) .Values.tieredStorage }}
{{- if $tiered.bucket }}
remote.log.storage.system.enable: true
rlmm.config.remote.log.metadata.topic.replication.factor: {{ $replicas }}
rlmm.config.remote.log.metadata.topic.min.isr: {{ $inSync }}
rsm.config.key.prefix: {{ default "" $tiered.keyPrefix | quote }}
rsm.config.storage.backend.class: io.aiven.kafka.tieredstorage.storage.s3.S3Storage
rsm.config.storage.s3.bucket.name: {{ quote $tiered.bucket }}
rsm.config.storage.s3.region: {{ default "us-east-1" $tiered.region | quote }}
{{- with $tiered.endpoint }}
rsm.config.storage.s3.endpoint.url: {{ quote . }}
rsm.config.storage.s3.path.style.access.enabled: true
{{- end }}
{{- end }}
{{- $http := default (dict) .Values.http }}
{{- if $http.tls }}
castellan.http.ssl.enable: true
{{- else if or .Values.sasl.usersSecretName (eq .Values.tls.clientAuth "required") }}
castellan.http.page.enable: false
{{- end }}
{{- if $http.metricsSecretName }}
castellan.http.metrics.login.enable: true
{{- end }}
{{- range list "client" "external" }}
{{- if $.Values.tls.secretName }}
listener.name.{{ . }}.ssl.client.auth: {{ $.Values.tls.clientAuth }}
{{- end }}
{{- if $.Values.sasl.usersSecretName }}
listener.name.{{ . }}.sasl.enabled.mechanisms: {{ $.Values.sasl.mechanism }}
listener.name.{{ . }}.{{ lower $.Values.sasl.mechanism }}.sasl.jaas.config: org.apache.kafka.common.security.scram.ScramLoginModule required;
{{- end }}
{{- end }}
{{- end -}}

{{/* (list SETTINGS KEY ENTRIES): puts the entries first in a setting whose value is a list. */}}
{{- define "castellan.addToList" -}}
{{- $settings := index . 0 }}{{ $key := index . 1 -}}
{{- $entries := regexSplit "\\s*,\\s*" (printf "%s,%v" (index . 2) (get $settings $key) | trim) -1 -}}
{{- $_ := set $settings $key (compact $entries | uniq | join ",") -}}
{{- end -}}

{{/* (list ROOT POOL): server.properties. It only refers to the list of controllers, whose change must not restart the pods. */}}
{{- define "castellan.serverProperties" -}}
{{- $root := index . 0 }}{{ $pool := index . 1 -}}
{{- $managed := include "castellan.managedSettings" . | fromYaml -}}
{{- $settings := include "castellan.defaultSettings" $root | fromYaml -}}
{{- $reserved := list "broker.id" "log.dir" "metadata.log.dir" "controller.quorum.voters" -}}
{{- range $key, $value := $root.Values.config -}}
  {{- if regexMatch "[\\s=:\\\\]" $key -}}
    {{- fail (printf "config: %q is not a valid key. Write each setting as KEY: VALUE" $key) -}}
  {{- end -}}
  {{- if or (hasKey $managed $key) (has $key $reserved) -}}
    {{- fail (printf "config: the chart manages %s. Remove the key" $key) -}}
  {{- end -}}
  {{- $_ := set $settings $key $value -}}
{{- end -}}
{{- /* The chart's own settings need the provider `dir`, so `config` can only add to these lists. */ -}}
{{- $secrets := include "castellan.secretSettings" $root | fromYaml -}}
{{- if ne (toString (get $settings "config.providers.dir.class")) (get $secrets "config.providers.dir.class") -}}
  {{- fail "config: the chart manages config.providers.dir.class. Give your provider another name" -}}
{{- end -}}
{{- $folders := "/etc/castellan/members,/etc/castellan/tls,/etc/castellan/node" -}}
{{- if get $settings "config.providers.dir.param.allowed.paths" -}}
  {{- $_ := include "castellan.addToList" (list $settings "config.providers.dir.param.allowed.paths" $folders) -}}
{{- end -}}
{{- $_ := include "castellan.addToList" (list $settings "config.providers" "dir") -}}
{{- if eq $pool.roles "broker" -}}
  {{- $settings = omit $settings "default.replication.factor" "num.partitions" -}}
{{- end -}}
{{ include "castellan.properties" $managed }}{{ include "castellan.properties" $settings }}
{{- end -}}
