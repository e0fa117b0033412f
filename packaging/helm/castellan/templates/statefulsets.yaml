{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- $name := include "castellan.fullname" . }}
{{- range $pool := (include "castellan.pools" . | fromJson).all }}
{{- $isBroker := contains "broker" $pool.roles }}
{{- $selector := include "castellan.selector" $ | fromYaml | merge (dict "app.kubernetes.io/component" $pool.component) }}
{{- /* Tools that run in a pod use client.properties, on port 9091 or 9093. */}}
{{- $files := dict "castellan/server.properties" (include "castellan.serverProperties" (list $ $pool)) }}
{{- $_ := set $files "castellan/client.properties" (include "castellan.properties" (include "castellan.toolSettings" $ | fromYaml)) }}
{{- $mounts := list (dict "name" "castellan-members" "mountPath" "/etc/castellan/members" "readOnly" true) }}
{{- $mounts = concat $mounts (include "castellan.secretMounts" $ | fromYamlArray) (include "castellan.nodeMounts" $ | fromYamlArray) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $pool.name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "castellan.labels" $ | nindent 4 }}
  annotations:
    castellan/values: {{ include "castellan.valuesChecksum" $ | quote }}
spec:
  replicas: {{ int $pool.replicaCount }}
  serviceName: {{ $name }}-nodes
  # No pod is ready without a majority, so they must start together. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  # Without a `rollingUpdate` field, a deleted pod that the update has not reached returns with its previous revision.
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: {{ int $.Values.minReadySeconds }}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (dict "castellan/node" "true") $selector (default (dict) $.Values.podLabels) | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ include "castellan.serverProperties" (list $ $pool) | sha256sum }}
        {{- merge (dict) $files (omit (default (dict) $.Values.podAnnotations) "checksum/config") | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ quote $name }}
      terminationGracePeriodSeconds: {{ int $.Values.terminationGracePeriodSeconds }}
      {{- include "castellan.pod" $ | nindent 6 }}
      {{- include "castellan.placement" $pool | nindent 6 }}
      affinity:
        {{- if $pool.affinity }}
        {{- toYaml $pool.affinity | nindent 8 }}
        {{- else if ne (toString $.Values.requireSeparateNodes) "false" }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {{ toJson $selector }}}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {{ toJson $selector }}}
        {{- end }}
      {{- with $.Values.rack.nodeLabel }}
      topologySpreadConstraints:
        - topologyKey: {{ quote . }}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {{ toJson $selector }}}
      {{- end }}
      initContainers:
        - name: prepare
          {{- include "castellan.container" $ | nindent 10 }}
          command: {{- list "sh" "-ec" ($.Files.Get "files/prepare.sh") "prepare" | toYaml | nindent 12 }}
          args:
            - --template=/etc/castellan/config/server.properties
            - --output=/run/castellan/server.properties
            - --members=/etc/castellan/members/members
            - --pod-name=$(POD_NAME)
            - --first-node-id={{ int $pool.firstId }}
            - --cluster-record={{ $name }}-cluster
            {{- with $.Values.clusterId }}
            - --cluster-id={{ . }}
            {{- end }}
            {{- if and $isBroker $.Values.rack.nodeLabel }}
            - --rack-label={{ $.Values.rack.nodeLabel }}
            - --node-name=$(NODE_NAME)
            {{- end }}
            {{- if and $isBroker (eq $.Values.external.type "NodePort") }}
            - --first-node-port={{ int $.Values.external.firstNodePort }}
            - --external-host={{ default "$(HOST_IP)" $.Values.external.host }}
            {{- else if and $isBroker $.Values.external.type $.Values.external.host }}
            - --external-host={{ $.Values.external.host }}
            {{- end }}
            {{- include "castellan.toolArguments" $ | trim | nindent 12 }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            {{- with $.Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          resources: {{ toJson $pool.resources }}
          volumeMounts: {{- toYaml $mounts | nindent 12 }}
      containers:
        - name: castellan
          {{- include "castellan.container" $ | nindent 10 }}
          command: [/opt/kafka/bin/castellan, server, /run/castellan/server.properties]
          {{- with ternary (include "castellan.brokerEnv" $ | fromJsonArray) $.Values.extraEnv $isBroker }}
          env: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: http, containerPort: 9990}
            {{- if $isBroker }}
            - {name: client, containerPort: 9092}
            - {name: internal, containerPort: 9091}
            {{- end }}
            {{- if and $isBroker $.Values.external.type }}
            - {name: external, containerPort: 9094}
            {{- end }}
            {{- if contains "controller" $pool.roles }}
            - {name: controller, containerPort: 9093}
            {{- end }}
          startupProbe:
            httpGet: {path: /live, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ div (int $.Values.startupTimeoutSeconds) 2 }}
          livenessProbe:
            httpGet: {path: /live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: "/in-sync?scope=node", port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          resources: {{ toJson $pool.resources }}
          volumeMounts: {{- toYaml $mounts | nindent 12 }}
      volumes:
        - {{ include "castellan.configVolume" $files | indent 10 | trim }}
        - {name: castellan-members, configMap: {name: {{ $name }}-members}}
        - {name: run, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        {{- with include "castellan.secretVolumes" $ }}{{ nindent 8 . }}{{ end }}
        {{- with $.Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $pool.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote $pool.persistence.size }}}
{{- if $.Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote $pool.name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "castellan.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
{{- end }}
{{- end }}
