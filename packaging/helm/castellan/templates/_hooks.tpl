{{- /* SPDX-License-Identifier: Apache-2.0 */}}

{{/*
A list of volumes or variables, as JSON, whose Secrets and ConfigMaps may be missing. A hook runs before the objects of
its own upgrade exist, and its pod would wait for them.
*/}}
{{- define "castellan.optional" -}}
{{- $entries := deepCopy (default (list) .) -}}
{{- range $entry := $entries -}}
  {{- range $source := concat (list $entry (default (dict) $entry.valueFrom)) (dig "projected" "sources" (list) $entry) -}}
    {{- range pick $source "secret" "configMap" "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- toJson $entries -}}
{{- end -}}

{{/*
The Job of a hook. The argument is a dict with `root`, the Job's `name`, the hook's `event`, the `container`'s name and
its `command`. It may have `annotations`, `serviceAccount`, `env`, `mounts`, `volumes`, and `extraSeconds` for its deadline.
*/}}
{{- define "castellan.hook" -}}
{{- $root := .root }}{{ $spec := include "castellan.hookSpec" . -}}
{{- $name := printf "%s-%s" (include "castellan.fullname" $root) .name -}}
{{- $isExported := not (include "castellan.seesCluster" $root) -}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A Job cannot be changed. Helm deletes the previous one first, but `kubectl apply` does not. */}}
  name: {{ $name }}{{ if $isExported }}-{{ sha256sum $spec | trunc 7 }}{{ end }}
  namespace: {{ quote $root.Release.Namespace }}
  labels:
    {{- include "castellan.labels" $root | nindent 4 }}
    app.kubernetes.io/component: {{ .container }}
  annotations:
    helm.sh/hook: {{ .event }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- if $isExported }}
  ttlSecondsAfterFinished: 600
  {{- end }}
  {{- nindent 2 $spec }}
{{- end -}}

{{- define "castellan.hookSpec" -}}
{{- $root := .root }}{{ $tools := $root.Values.tools -}}
{{- $command := .command -}}
{{- $mounts := concat (include "castellan.secretMounts" $root | fromYamlArray) (default (list) .mounts) -}}
{{- $volumes := concat (include "castellan.secretVolumes" $root | fromYamlArray) (default (list) .volumes) -}}
{{- if not (include "castellan.seesCluster" $root) -}}
  {{- $script := $root.Files.Get "files/unless-new.sh" -}}
  {{- $command = concat (list "sh" "-ec" $script "unless-new" (include "castellan.domain" $root)) $command -}}
  {{- $record := dict "name" (printf "%s-cluster" (include "castellan.fullname" $root)) -}}
  {{- $volumes = append $volumes (dict "name" "castellan-record" "configMap" $record) -}}
  {{- $mounts = append $mounts (dict "name" "castellan-record" "mountPath" "/etc/castellan/record" "readOnly" true) -}}
{{- end -}}
backoffLimit: 0
activeDeadlineSeconds: {{ add (int $root.Values.terminationGracePeriodSeconds) 150 (default 0 .extraSeconds) }}
template:
  metadata:
    labels:
      {{- include "castellan.selector" $root | nindent 6 }}
      app.kubernetes.io/component: {{ .container }}
    annotations: {{- merge (dict) (default (dict) .annotations) (default (dict) $tools.podAnnotations) | toYaml | nindent 6 }}
  spec:
    restartPolicy: Never
    {{- with .serviceAccount }}
    serviceAccountName: {{ quote . }}
    {{- end }}
    automountServiceAccountToken: false
    {{- include "castellan.pod" $root | nindent 4 }}
    {{- include "castellan.placement" $tools | nindent 4 }}
    containers:
      - name: {{ .container }}
        {{- include "castellan.container" $root | nindent 8 }}
        command: {{- toYaml $command | nindent 10 }}
        env: {{ include "castellan.optional" .env }}
        resources: {{ toJson $tools.resources }}
        volumeMounts: {{ toJson $mounts }}
    volumes: {{ include "castellan.optional" $volumes }}
{{- end -}}
