# A Grapevine peer of Org1 for Kubernetes: kubectl apply -f packaging/kubernetes.yaml
# It uses the image of packaging/Containerfile, which the node must have. For several peers see docs/operate/kubernetes.md.
# Its keys are a secret, from the peer's MSP folder and TLS files:
#   kubectl create secret generic grapevine \
#     --from-file=cert.pem=$(ls msp/signcerts/*) --from-file=key.pem=$(ls msp/keystore/*) --from-file=ca.pem=$(ls msp/cacerts/*) \
#     --from-file=tls/server.crt --from-file=tls/server.key --from-file=tls/ca.crt
# A renewed secret is loaded while the peer runs. The peer is ready once it has joined a channel:
#   kubectl exec -i grapevine-0 -- grapevine channel join -b /dev/stdin < mychannel.block
apiVersion: v1
kind: ConfigMap
metadata:
  name: grapevine
data:
  CORE_PEER_ID: grapevine0.org1.example.com
  CORE_PEER_LOCALMSPID: Org1MSP
  CORE_PEER_ADDRESS: grapevine-0.grapevine:7051  # both names are in its TLS certificate
  CORE_PEER_GOSSIP_EXTERNALENDPOINT: grapevine0.org1.example.com:7051
  CORE_PEER_GOSSIP_BOOTSTRAP: peer0.org1.example.com:7051
  # The peer pulls its own blocks and pushes none, which is safe beside Fabric 3 (docs/operate/beside-fabric.md#gossip-settings).
  CORE_PEER_GOSSIP_USELEADERELECTION: "false"
  CORE_PEER_GOSSIP_ORGLEADER: "true"
  CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED: "false"
---
# Roles of the organisation's members, as the config.yaml of its MSP folders has them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: grapevine-msp
data:
  config.yaml: |
    NodeOUs:
      Enable: true
      ClientOUIdentifier: {OrganizationalUnitIdentifier: client}
      PeerOUIdentifier: {OrganizationalUnitIdentifier: peer}
      AdminOUIdentifier: {OrganizationalUnitIdentifier: admin}
      OrdererOUIdentifier: {OrganizationalUnitIdentifier: orderer}
---
apiVersion: v1
kind: Service
metadata:
  name: grapevine
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # peers help it to catch up
  selector: {app: grapevine}
  ports:
    - {name: peer, port: 7051}
    - {name: operations, port: 9443}
---
# Other organisations and applications reach the peer here: let the name of its external endpoint lead to it.
apiVersion: v1
kind: Service
metadata:
  name: grapevine-external
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {app: grapevine}
  ports:
    - {name: peer, port: 7051}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: grapevine
spec:
  serviceName: grapevine
  replicas: 1  # one peer for each identity
  podManagementPolicy: Parallel  # lets an update replace a pod that is not ready
  selector:
    matchLabels: {app: grapevine}
  template:
    metadata:
      labels: {app: grapevine}
    spec:
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 705
        runAsGroup: 705
        fsGroup: 705
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: grapevine
          image: grapevine
          imagePullPolicy: IfNotPresent
          envFrom:
            - configMapRef: {name: grapevine}
          ports:
            - {name: peer, containerPort: 7051}
            - {name: operations, containerPort: 9443}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          readinessProbe:
            httpGet: {path: /readyz, port: operations}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:  # problems that a restart does not fix are at /troubles and in the metric grapevine_troubles
            httpGet: {path: /healthz, port: operations}
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - {name: msp, mountPath: /etc/grapevine/msp, readOnly: true}
            - {name: tls, mountPath: /etc/grapevine/tls, readOnly: true}
            - {name: ledgers, mountPath: /var/lib/grapevine}
      volumes:
        - name: msp
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: grapevine
                  items:
                    - {key: cert.pem, path: signcerts/cert.pem}
                    - {key: key.pem, path: keystore/key.pem}
                    - {key: ca.pem, path: cacerts/ca.pem}
              - configMap:
                  name: grapevine-msp
        - name: tls
          secret:
            secretName: grapevine
            defaultMode: 0440
            items:
              - {key: server.crt, path: server.crt}
              - {key: server.key, path: server.key}
              - {key: ca.crt, path: ca.crt}
  volumeClaimTemplates:
    - metadata:
        name: ledgers
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Gi
