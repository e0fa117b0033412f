{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Validates the settings with the new image before an upgrade changes anything. The pod has the variables and the mounts
of a node, so that config providers find their values. Each placeholder gets a valid example.
*/}}
{{- if ne (toString .Values.checkSettings) "false" }}
{{- $name := include "castellan.fullname" . }}
{{- $pools := include "castellan.pools" . | fromJson }}
{{- $files := dict }}
{{- range $pool := $pools.all }}
  {{- $text := include "castellan.serverProperties" (list $ $pool) }}
  {{- $examples := dict "@POD_NAME@" (printf "%s-0" $pool.name) "@ORDINAL@" "0" "@NODE_ID@" (int $pool.firstId | toString) }}
  {{- $examples = merge $examples (dict "@NODE_PORT@" (int $.Values.external.firstNodePort | toString) "@RACK@" "rack") }}
  {{- $examples = merge $examples (dict "@EXTERNAL_HOST@" (printf "external.%s" (include "castellan.domain" $)) "@NODE_SUBJECT@" ".*") }}
  {{- $_ := set $examples "${dir:/etc/castellan/members:controllers}" (include "castellan.addresses" (list $ $pools.controllers 9093)) }}
  {{- $_ := set $examples "/var/lib/kafka/data/log" (printf "/run/castellan/%s" $pool.component) }}
  {{- range $placeholder, $example := $examples }}{{ $text = replace $placeholder $example $text }}{{ end }}
  {{- $_ := set $files (printf "castellan/%s.properties" $pool.component) $text }}
{{- end }}
{{- $volumes := list (include "castellan.configVolume" $files | fromYaml) }}
{{- range list "data" "run" "tmp" }}{{ $volumes = append $volumes (dict "name" . "emptyDir" (dict)) }}{{ end }}
{{- $hook := dict "root" . "name" "check-settings" "container" "check-settings" "event" "pre-upgrade" "annotations" $files }}
{{- $_ := set $hook "command" (list "sh" "-ec" (.Files.Get "files/check-settings.sh")) }}
{{- $_ := set $hook "env" (include "castellan.brokerEnv" . | fromJsonArray) }}
{{- $_ := set $hook "mounts" (include "castellan.nodeMounts" . | fromYamlArray) }}
{{- $_ := set $hook "volumes" (concat $volumes (default (list) .Values.extraVolumes)) }}
{{- /* A CSI volume may need the nodes' identity. A pod cannot name a ServiceAccount that does not exist yet. */}}
{{- if lookup "v1" "ServiceAccount" .Release.Namespace $name }}{{ $_ := set $hook "serviceAccount" $name }}{{ end }}
{{ include "castellan.hook" $hook }}
{{- end }}
