# Runs the continuous backup of the cluster in kubernetes.yaml, and copies it off-site with rclone, which
# the image contains. A daily job restores that copy. The pods satisfy the Pod Security profile `restricted`.
#
# docs/operate/kubernetes.md has the commands that create their two secrets, and the steps of a restore:
#
#   quorder-rclone         the key `rclone.conf`, which defines the encrypted remote `vault`
#   quorder-backup-token   the key `token`, with the permissions `read` and `operate`
apiVersion: apps/v1
kind: StatefulSet # Never runs two pods on the volume, and keeps the volume if it is deleted.
metadata:
  name: quorder-backup
  labels: {app: quorder-backup}
spec:
  serviceName: quorder-backup # The pod has no port, so this service need not exist.
  replicas: 1
  podManagementPolicy: Parallel # Otherwise a corrected file does not replace a pod that fails to start.
  selector:
    matchLabels: {app: quorder-backup}
  template:
    metadata:
      labels: {app: quorder-backup}
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7401
        runAsGroup: 7401
        fsGroup: 7401
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: quorder}
      containers:
        - name: backup
          image: quorder:0.10.0
          workingDir: /var/lib/quorder
          # A directory holds one cluster, so a new cluster id gets a new directory.
          # For a large store, add --full-every (docs/operate/backups.md).
          args: [quorderctl, backup, follow, "backup-$(QUORDER_CLUSTER)", --keep, 14d,
                 --copy, 'rclone copy --immutable --size-only "$1" vault:quorder
                          ${QUORDER_COPY_LIST:+--no-traverse --files-from "$QUORDER_COPY_LIST"}']
          env:
            # A second run of that command copies the log while a full backup uploads.
            - {name: QUORDER_COPY_CONCURRENT, value: "1"}
            - {name: QUORDER_CLUSTER, value: orders}
            - name: QUORDER_ENDPOINTS
              value: quorder-0.quorder:7401,quorder-1.quorder:7401,quorder-2.quorder:7401
            - {name: QUORDER_TOKEN_FILE, value: /run/backup/token}
            - {name: RCLONE_CONFIG, value: /run/backup/rclone.conf}
          resources: # A restore runs in this pod too.
            requests: {cpu: 100m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorder}
            - {name: secrets, mountPath: /run/backup, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret: {name: quorder-rclone}
              # After a total loss, the pod restores the cluster before that cluster can issue a token.
              - secret: {name: quorder-backup-token, optional: true}
        - {name: tmp, emptyDir: {}} # For the temporary files of quorderctl.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 200Gi} # A full backup for each period in --keep, the log, and a restore.
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: quorder-backup-drill
  labels: {app: quorder-backup-drill}
spec:
  schedule: "0 4 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1 # For a pod that was evicted.
      activeDeadlineSeconds: 72000
      template:
        metadata:
          labels: {app: quorder-backup-drill}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 7401
            runAsGroup: 7401
            fsGroup: 7401
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: drill
              image: quorder:0.10.0
              workingDir: /var/lib/quorder
              args: [quorderctl, backup, drill, "vault:quorder", .]
              env:
                - {name: QUORDER_CLUSTER, value: orders}
                - name: QUORDER_ENDPOINTS
                  value: quorder-0.quorder:7401,quorder-1.quorder:7401,quorder-2.quorder:7401
                - {name: QUORDER_TOKEN_FILE, value: /run/backup/token}
                - {name: RCLONE_CONFIG, value: /run/backup/rclone.conf}
              resources:
                requests: {cpu: 100m, memory: 1Gi}
                limits: {memory: 1Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: data, mountPath: /var/lib/quorder}
                - {name: secrets, mountPath: /run/backup, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: secrets
              projected:
                defaultMode: 288 # 0440
                sources:
                  - secret: {name: quorder-rclone}
                  - secret: {name: quorder-backup-token, optional: true}
            # The download and the restored store. The kubelet deletes them, however the pod ends.
            - {name: data, emptyDir: {}}
            - {name: tmp, emptyDir: {}}
