# A three-node cluster. The ordinals of the pods dengine-1, dengine-2 and dengine-3 are the node ids. Build the image from
# the Dockerfile, push it to your registry, and enter its name below. Requires Kubernetes 1.27 or later and three machines.
#
#   dengine cert ca --dir pki
#   dengine cert node dengine --host 'dengine.default.svc,*.dengine-nodes.default.svc,127.0.0.1' --dir pki
#   kubectl create secret generic dengine-tls --from-file=pki/dengine.crt --from-file=pki/dengine.key --from-file=pki/ca.crt
#   kubectl apply -f kubernetes.yaml
#   kubectl exec dengine-1 -- dengine status
#
# Replace "default" with your namespace. In-cluster clients connect to dengine.NAMESPACE.svc:9081 with TLS, and need a
# certificate until you enable authentication. See "Kubernetes" in docs/deployment.md for users, scaling and rolling updates.

# DNS names for the members. Unready pods are included, because a new cluster is ready only once all members have connected.
apiVersion: v1
kind: Service
metadata:
  name: dengine-nodes
  labels: { app.kubernetes.io/name: dengine }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: dengine }
  ports:
    - { name: grpc, port: 9081, targetPort: grpc }
    - { name: http, port: 9082, targetPort: http }
---
# Routes a client to any ready member, from which the client discovers the others.
apiVersion: v1
kind: Service
metadata:
  name: dengine
  labels: { app.kubernetes.io/name: dengine }
spec:
  selector: { app.kubernetes.io/name: dengine }
  ports:
    - { name: grpc, port: 9081, targetPort: grpc }
---
# Allows only one member at a time to be evicted when machines are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dengine
  labels: { app.kubernetes.io/name: dengine }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: dengine }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dengine
  labels: { app.kubernetes.io/name: dengine }
spec:
  serviceName: dengine-nodes
  # At least three. Before you scale down, remove the members from the cluster.
  replicas: 3
  # Node ids start at 1.
  ordinals: { start: 1 }
  # A new cluster needs all its members to become ready, so the pods start in parallel. Updates still restart one at a time.
  podManagementPolicy: Parallel
  # Time for a restarted node to catch up before the next one stops. Before 1.34, Kubernetes ignores this with Parallel:
  # writes may then wait for the node during an update.
  minReadySeconds: 15
  selector:
    matchLabels: { app.kubernetes.io/name: dengine }
  template:
    metadata:
      labels: { app.kubernetes.io/name: dengine }
    spec:
      # A graceful shutdown takes several seconds: on SIGTERM, the node transfers leadership and finishes in-flight
      # requests. No preStop hook is needed.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      # Service links would add environment variables that start with DENGINE_, the prefix that settings use.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        # If two members shared a machine, its failure would cost the cluster its quorum.
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: dengine }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: dengine }
      containers:
        - name: dengine
          image: registry.example/dengine:0.9.0
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # Each pod takes its node id from its host name. The first three bootstrap the cluster, and any others join it.
            # Nothing here changes when you scale, or when a member gets a new volume: the cluster detects the empty disk
            # and brings it up to date.
            - name: DENGINE__CLUSTER__MEMBER_PATTERN
              value: "dengine-{ordinal}.dengine-nodes.$(NAMESPACE).svc:9081"
            - name: DENGINE__CLUSTER__FIRST_ORDINAL
              value: "1"
            # Hourly backups, of which the last 24 are kept. Copy them out of the cluster. A pod that has backups but no data
            # only joins, so that losing all data volumes does not create an empty cluster.
            - name: DENGINE__BACKUP__DIRECTORY
              value: "/var/backups/dengine"
            # All pods share one wildcard certificate.
            - name: DENGINE__SECURITY__TLS__CERTIFICATE
              value: "/etc/dengine/tls/dengine.crt"
            - name: DENGINE__SECURITY__TLS__KEY
              value: "/etc/dengine/tls/dengine.key"
            - name: DENGINE__SECURITY__TLS__AUTHORITY
              value: "/etc/dengine/tls/ca.crt"
            # The commands that you run with `kubectl exec` present it too.
            - name: DENGINE_CERT
              value: "/etc/dengine/tls/dengine.crt"
            - name: DENGINE_KEY
              value: "/etc/dengine/tls/dengine.key"
            - name: DENGINE_TLS_CA
              value: "/etc/dengine/tls/ca.crt"
            # The heap size is derived from the memory limit. By default, keys and values may use 40% of the heap.
            - name: DENGINE_OPTS
              value: -XX:MaxRAMPercentage=60
            # Add other settings here, such as DENGINE__STORAGE__STATE_MACHINE. See docs/configuration.md.
          resources:
            # There is no CPU limit, because a throttled node misses heartbeats, which causes elections.
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          ports:
            - { name: grpc, containerPort: 9081 }
            - { name: http, containerPort: 9082 }
          # A node serves these two paths in plaintext even though it requires TLS.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/dengine }
            - { name: backups, mountPath: /var/backups/dengine }
            - { name: tls, mountPath: /etc/dengine/tls, readOnly: true }
            # RocksDB loads its native library from here, and jcmd needs the directory too.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tls
          secret: { secretName: dengine-tls, defaultMode: 0440 }
        - name: tmp
          # There is no sizeLimit, because a backup that is piped through `kubectl exec` is stored here while the command
          # runs, and Kubernetes evicts a pod that exceeds the limit.
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: { app.kubernetes.io/name: dengine }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
    # Enough for 24 backups of a full store. Kubernetes cannot add a template to an existing StatefulSet.
    - metadata:
        name: backups
        labels: { app.kubernetes.io/name: dengine }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
