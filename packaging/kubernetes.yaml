# A Grapevine peer of Org1 for Kubernetes: kubectl apply -f packaging/kubernetes.yaml
# Its keys are a secret, from the peer's MSP folder and TLS files:
#   kubectl create secret generic grapevine \
#     --from-file=cert.pem=$(ls msp/signcerts/*) --from-file=key.pem=$(ls msp/keystore/*) --from-file=ca.pem=$(ls msp/cacerts/*) \
#     --from-file=tls/server.crt --from-file=tls/server.key --from-file=tls/ca.crt
# A renewed secret is loaded while the peer runs. To join a channel:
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
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: grapevine
spec:
  serviceName: grapevine
  replicas: 1  # one peer for each identity
  selector:
    matchLabels: {app: grapevine}
  template:
    metadata:
      labels: {app: grapevine}
    spec:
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
          envFrom:
            - configMapRef: {name: grapevine}
          ports:
            - {name: peer, containerPort: 7051}
            - {name: operations, containerPort: 9443}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          readinessProbe:  # /healthz answers from the start, before the peer listens
            tcpSocket: {port: peer}
          livenessProbe:  # problems that a restart does not fix are at /troubles and in the metric grapevine_troubles
            httpGet: {path: /healthz, port: operations}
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
