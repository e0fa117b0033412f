{{- /* SPDX-License-Identifier: Apache-2.0 */}}

{{- define "castellan.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{ toJson .Values.securityContext }}
{{- end -}}

{{/* Service links are off, because the image reads every KAFKA_* variable as a setting. */}}
{{- define "castellan.pod" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - name: {{ quote . }}
{{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end -}}

{{/* For a pool, or for .Values.tools. */}}
{{- define "castellan.placement" -}}
nodeSelector: {{ toJson (default (dict) .nodeSelector) }}
tolerations: {{ toJson (default (list) .tolerations) }}
{{- end -}}

{{/* The credentials of a node. No mount has a subPath, which would hide a rotation. */}}
{{- define "castellan.secretVolumes" -}}
{{- if .Values.tls.secretName -}}
- {name: tls, secret: {secretName: {{ quote .Values.tls.secretName }}, defaultMode: 288}}
{{- else if .Values.sasl.usersSecretName -}}
- {name: node, secret: {secretName: {{ quote .Values.sasl.nodeSecretName }}, defaultMode: 288}}
{{- end -}}
{{- end -}}

{{- define "castellan.secretMounts" -}}
{{- if .Values.tls.secretName -}}
- {name: tls, mountPath: /etc/castellan/tls, readOnly: true}
{{- else if .Values.sasl.usersSecretName -}}
- {name: node, mountPath: /etc/castellan/node, readOnly: true}
{{- end -}}
{{- end -}}

{{/* A volume with one file for each annotation of this dict. The pod must have those annotations. */}}
{{- define "castellan.configVolume" -}}
name: config
downwardAPI:
  items:
    {{- range $annotation, $_ := . }}
    - path: {{ base $annotation }}
      fieldRef: {fieldPath: "metadata.annotations['{{ $annotation }}']"}
    {{- end }}
{{- end -}}

{{/* A broker's variables, as JSON: the keys of the object store, and `extraEnv`. */}}
{{- define "castellan.brokerEnv" -}}
{{- $variables := list -}}
{{- with (default (dict) .Values.tieredStorage).secretName -}}
  {{- $secret := . -}}
  {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" -}}
    {{- $variables = append $variables (dict "name" . "valueFrom" (dict "secretKeyRef" (dict "name" $secret "key" .))) -}}
  {{- end -}}
{{- end -}}
{{- concat $variables (default (list) .Values.extraEnv) | default (list) | toJson -}}
{{- end -}}

{{/* A node's mounts, without its Secrets and the list of members. */}}
{{- define "castellan.nodeMounts" -}}
- {name: data, mountPath: /var/lib/kafka/data}
- {name: config, mountPath: /etc/castellan/config, readOnly: true}
- {name: run, mountPath: /run/castellan}
- {name: tmp, mountPath: /tmp}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* The client settings of `castellan pod`. */}}
{{- define "castellan.toolArguments" -}}
{{- range $key, $value := include "castellan.toolSettings" . | fromYaml }}
- {{ printf "--command-property=%s=%s" $key $value | quote }}
{{- end }}
{{- end -}}
