{{- $own := list . "web" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "registry.metadata" $own | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "registry.selector" $own | nindent 6 }}
