# Runs three nodes on Kubernetes with the image of `Containerfile`. To create the cluster:
#
#   kubectl create configmap quorder-birth --from-literal=birth=yes
#   kubectl apply -f kubernetes.yaml
#   kubectl rollout status statefulset/quorder
#   kubectl delete configmap quorder-birth
#
# The config map allows nodes to initialize empty volumes. Once it is deleted, a node that has lost its
# volume deliberately does not start (docs/operate/troubleshooting.md). Programs in Kubernetes
# connect to quorder-0.quorder:7401,quorder-1.quorder:7401.
apiVersion: v1
kind: Service
metadata:
  name: quorder
  labels: {app: quorder}
spec:
  clusterIP: None # Gives each member its own DNS name.
  publishNotReadyAddresses: true # Members must find each other before any of them is ready.
  selector: {app: quorder}
  ports:
    - {name: quorder, port: 7401}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorder
spec:
  maxUnavailable: 1 # Two of three are a majority.
  selector:
    matchLabels: {app: quorder}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorder
spec:
  serviceName: quorder
  replicas: 3 # As many as in QUORDER_MEMBERS. Add more with `quorderd join`.
  podManagementPolicy: Parallel # The first node becomes ready only when a second one runs.
  selector:
    matchLabels: {app: quorder}
  template:
    metadata:
      labels: {app: quorder}
    spec:
      terminationGracePeriodSeconds: 30
      securityContext: {runAsNonRoot: true, runAsUser: 7401, runAsGroup: 7401, fsGroup: 7401}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: quorder}
      containers:
        - name: quorderd
          image: quorder:0.3.0 # A fixed version, so that a restarted pod never updates by itself.
          args: [--listen, "0.0.0.0:7401"]
          env:
            - {name: QUORDER_CLUSTER, value: orders}
            - name: QUORDER_MEMBERS
              value: 1=quorder-0.quorder:7401 2=quorder-1.quorder:7401 3=quorder-2.quorder:7401
            - name: QUORDER_BIRTH
              valueFrom:
                configMapKeyRef: {name: quorder-birth, key: birth, optional: true}
          ports:
            - {name: quorder, containerPort: 7401}
          # A node opens its port after it has replayed its Raft log. With a long log and a slow disk,
          # that can take many minutes. The other probes begin afterwards.
          startupProbe:
            httpGet: {path: /livez, port: quorder}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720 # One hour.
          livenessProbe:
            httpGet: {path: /livez, port: quorder}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: quorder}
            periodSeconds: 2
            timeoutSeconds: 1
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorder}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
