{{- /* SPDX-License-Identifier: Apache-2.0 */}}

{{/*
At most 40 characters, so that the names of pods, Services and Jobs stay within 63. A release's name may have dots and
start with a digit, but a Service's name may not.
*/}}
{{- define "castellan.fullname" -}}
{{- $name := ternary .Release.Name (printf "%s-castellan" .Release.Name) (contains "castellan" .Release.Name) -}}
{{- $name = regexReplaceAll "^[0-9]" (replace "." "-" $name) "castellan-${0}" -}}
{{- default $name .Values.fullnameOverride | trunc 40 | trimAll "-" -}}
{{- end -}}

{{/* For objects that belong to no namespace. */}}
{{- define "castellan.globalName" -}}
{{ include "castellan.fullname" . }}.{{ .Release.Namespace }}
{{- end -}}

{{/* The DNS domain of the pods. */}}
{{- define "castellan.domain" -}}
{{ include "castellan.fullname" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* Empty in `helm template`, and so in Argo CD. A list is never empty if the API server has returned it. */}}
{{- define "castellan.seesCluster" -}}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}true{{ end -}}
{{- end -}}

{{- define "castellan.selector" -}}
app.kubernetes.io/name: castellan
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "castellan.labels" -}}
{{ include "castellan.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/*
The StatefulSets as JSON: `all`, with the controllers first, and which of them has the `controllers` and the `brokers`.
*/}}
{{- define "castellan.pools" -}}
{{- $name := include "castellan.fullname" . -}}
{{- $keys := list "replicaCount" "persistence" "resources" "nodeSelector" "tolerations" "affinity" -}}
{{- $brokers := dict "name" $name "component" "combined" "roles" "broker,controller" "firstId" 0 -}}
{{- $controllers := $brokers -}}
{{- $all := list $brokers -}}
{{- if .Values.controllers.dedicated -}}
  {{- $brokers = dict "name" (printf "%s-broker" $name) "component" "broker" "roles" "broker" "firstId" 1000 -}}
  {{- $controllers = dict "name" (printf "%s-controller" $name) "component" "controller" "roles" "controller" "firstId" 0 -}}
  {{- range $keys }}{{ $_ := set $controllers . (index $.Values.controllers .) }}{{ end -}}
  {{- $all = list $controllers $brokers -}}
{{- end -}}
{{- range $keys }}{{ $_ := set $brokers . (index $.Values .) }}{{ end -}}
{{- toJson (dict "all" $all "brokers" $brokers "controllers" $controllers) -}}
{{- end -}}

{{/* The checksum covers the chart's version, the controllers' settings, and all values except the numbers of pods and `balance`. */}}
{{- define "castellan.valuesChecksum" -}}
{{- $settings := include "castellan.serverProperties" (list . (include "castellan.pools" . | fromJson).controllers) -}}
{{- list .Chart.Version .Chart.AppVersion $settings (omit .Values "replicaCount" "controllers" "balance") (omit .Values.controllers "replicaCount") | toJson | sha256sum -}}
{{- end -}}

{{/* (list ROOT POOL PORT): the HOST:PORT of each pod of the pool, separated by commas. */}}
{{- define "castellan.addresses" -}}
{{- $root := index . 0 }}{{ $pool := index . 1 }}{{ $port := index . 2 -}}
{{- range $ordinal := until (int $pool.replicaCount) -}}
{{ if $ordinal }},{{ end }}{{ $pool.name }}-{{ $ordinal }}.{{ include "castellan.domain" $root }}:{{ $port }}
{{- end -}}
{{- end -}}
