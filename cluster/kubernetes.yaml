# Runs three nodes and two gateways on Kubernetes, with the image of `Containerfile`. The pods satisfy
# the Pod Security profile `restricted`. To create the cluster:
#
#   kubectl create secret generic quorder --from-literal=secret="$(openssl rand -hex 32)"
#   kubectl create configmap quorder-birth --from-literal=birth=yes
#   kubectl apply -f kubernetes.yaml
#   kubectl rollout status statefulset/quorder
#   kubectl delete configmap quorder-birth
#   kubectl patch statefulset quorder -p 'spec: {updateStrategy: {type: OnDelete, rollingUpdate: null}}'
#
# The last command turns off rolling updates, which delete a pod even if another member is down. This
# file does not set `updateStrategy`, because `rollout status` rejects OnDelete. docs/operate/kubernetes.md
# has the steps for upgrades, scaling, backups and restores. kubernetes-backup.yaml runs the backup.
#
# The config map allows nodes to initialize empty volumes. Once it is deleted, a pod with an empty volume
# can only join as a new member (docs/operate/runbooks/replace-a-lost-volume.md). Programs in the same
# namespace connect to quorder-0.quorder:7401,quorder-1.quorder:7401,quorder-2.quorder:7401, or to
# http://quorder-gate:7480. They need a token, because access control is on.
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
  labels: {app: quorder}
spec:
  maxUnavailable: 1 # Two of three are a majority.
  selector:
    matchLabels: {app: quorder}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorder
  labels: {app: quorder}
spec:
  serviceName: quorder
  # At first, as many as in QUORDER_MEMBERS. Pods that are added later join the cluster. Change the number
  # here, because `kubectl apply` undoes `kubectl scale`. Before you lower it, remove the pods' members.
  replicas: 3
  podManagementPolicy: Parallel # The first node becomes ready only when a second one runs.
  selector:
    matchLabels: {app: quorder}
  template:
    metadata:
      labels: {app: quorder}
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7401
        runAsGroup: 7401
        fsGroup: 7401
        fsGroupChangePolicy: OnRootMismatch # Otherwise each start changes the modes of all files.
        seccompProfile: {type: RuntimeDefault}
      affinity: # Delete this to try the file on a single host.
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: quorder}
      containers:
        - name: quorderd
          image: quorder:0.10.0 # A fixed version, so that a restarted pod never upgrades by itself.
          args: [--listen, "0.0.0.0:7401"]
          env:
            - {name: QUORDER_CLUSTER, value: orders}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # Members advertise full names, which clients in other namespaces can resolve.
            - {name: DOMAIN, value: "quorder.$(NAMESPACE).svc.cluster.local"}
            - name: QUORDER_MEMBERS
              value: 1=quorder-0.$(DOMAIN):7401 2=quorder-1.$(DOMAIN):7401 3=quorder-2.$(DOMAIN):7401
            - name: QUORDER_BIRTH
              valueFrom:
                configMapKeyRef: {name: quorder-birth, key: birth, optional: true}
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: QUORDER_ADDRESS, value: "$(POD).$(DOMAIN):7401"}
            - name: QUORDER_JOIN
              value: quorder-0.quorder:7401,quorder-1.quorder:7401,quorder-2.quorder:7401
            - {name: QUORDER_ENDPOINTS, value: "$(QUORDER_JOIN)"} # For quorderctl in `kubectl exec`.
            - {name: QUORDER_SECRET_FILE, value: /run/quorder/secret}
          # The node sizes its caches and buffers from the limit. The request equals the limit, so that a
          # host that is short of memory evicts other pods first. A CPU limit would pause all writes.
          resources:
            requests: {cpu: "1", memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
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
            - {name: secret, mountPath: /run/quorder, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secret
          secret: {secretName: quorder, defaultMode: 288} # 0440: the node rejects a world-readable secret.
        - {name: tmp, emptyDir: {}} # For the temporary files of quorderctl.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: quorder-gate
  labels: {app: quorder-gate}
spec:
  selector: {app: quorder-gate}
  ports:
    - {name: http, port: 7480}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorder-gate
  labels: {app: quorder-gate}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # A gateway that is not in the service must not block a drain.
  selector:
    matchLabels: {app: quorder-gate}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorder-gate
  labels: {app: quorder-gate}
spec:
  replicas: 2
  selector:
    matchLabels: {app: quorder-gate}
  template:
    metadata:
      labels: {app: quorder-gate}
    spec:
      terminationGracePeriodSeconds: 40 # More than --stop-delay and 21 s for requests in progress.
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7401
        runAsGroup: 7401
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: quorder-gate}
      containers:
        - name: quorder-gate
          image: quorder:0.10.0
          command: [quorder-gate]
          # Kubernetes sends SIGTERM while hosts and ingresses still route connections to the pod.
          args: [--listen, "0.0.0.0:7480", --metrics-listen, "0.0.0.0:7481", --stop-delay, "10"]
          env:
            - {name: QUORDER_CLUSTER, value: orders}
            - name: QUORDER_ENDPOINTS
              value: quorder-0.quorder:7401,quorder-1.quorder:7401,quorder-2.quorder:7401
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: http, containerPort: 7480}
            - {name: metrics, containerPort: 7481}
          # A gateway enters the service once it has reached the cluster and has its keys. It then stays,
          # because it serves local reads and the feed even without a majority. Kubernetes removes a
          # stopping pod from the service whatever its probes report.
          startupProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720 # One hour.
          livenessProbe: # During a flood, a probe of the main port would wait in its backlog.
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
