{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* `kubectl scale` and autoscalers use the scale subresource, and run no hook. Helm does not use it. */}}
{{- if .Values.refuseDirectScaleDown }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "castellan.globalName" . }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets/scale]
        resourceNames:
          {{- range (include "castellan.pools" . | fromJson).all }}
          - {{ quote .name }}
          {{- end }}
  validations:
    # A count of 0 is absent. It stops the whole StatefulSet, which is allowed.
    - expression: "!has(object.spec.replicas) || !has(oldObject.spec.replicas) || object.spec.replicas >= oldObject.spec.replicas"
      message: Scale down with helm upgrade, which first checks that the removed brokers hold no replicas
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "castellan.globalName" . }}
  labels: {{- include "castellan.labels" . | nindent 4 }}
spec:
  policyName: {{ include "castellan.globalName" . }}
  validationActions: [Deny]
{{- end }}
