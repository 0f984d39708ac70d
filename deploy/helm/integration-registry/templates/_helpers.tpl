{{/* Each of these takes a list: the root context, and the name of the component. */}}

{{- define "registry.selector" -}}
app.kubernetes.io/name: {{ (first .).Chart.Name }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "registry.metadata" -}}
name: {{ (first .).Release.Name }}-{{ last . }}
labels:
  {{- include "registry.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ (first .).Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{- define "registry.podMetadata" -}}
labels:
  {{- include "registry.selector" . | nindent 2 }}
annotations: {{ toJson (first .).Values.podAnnotations }}
{{- end }}

{{- define "registry.pod" -}}
{{- $values := (first .).Values -}}
automountServiceAccountToken: false
{{- with $values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
enableServiceLinks: false
imagePullSecrets: {{ toJson $values.image.pullSecrets }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  fsGroup: 10001
  seccompProfile: {type: RuntimeDefault}
volumes:
  - {name: state, emptyDir: {}}
  - {name: sockets, emptyDir: {}}
  - {name: tmp, emptyDir: {}}
  {{- range $values.volumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "registry.container" -}}
{{- $root := first . -}}
{{- $values := $root.Values -}}
name: {{ last . }}
image: "{{ $values.image.repository }}:{{ $values.image.tag | default $root.Chart.AppVersion }}"
imagePullPolicy: {{ $values.image.pullPolicy }}
resources: {{ toJson (get $values (last .)).resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: state, mountPath: /var/lib/registry}
  - {name: sockets, mountPath: /run/registry}
  - {name: tmp, mountPath: /tmp}
  {{- range $values.volumeMounts }}
  - {{ toJson . }}
  {{- end }}
envFrom:
  - secretRef: {name: {{ quote $values.secret }}}
env:
  - name: POD_IP
    valueFrom: {fieldRef: {fieldPath: status.podIP}}
  {{- $usual := dict "ALLOWED_HOSTS" $values.host "PUBLIC_URL" (print "https://" $values.host) "BEHIND_PROXY" "1" }}
  {{- range $name, $value := mergeOverwrite $usual $values.settings }}
  - name: {{ $name }}
    {{- if eq $name "ALLOWED_HOSTS" }}
    {{- /* Probes and Prometheus use the pod's address. */}}
    value: {{ print $value ",$(POD_IP),[$(POD_IP)]" | quote }}
    {{- else }}
    value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
    {{- end }}
  {{- end }}
{{- end }}
