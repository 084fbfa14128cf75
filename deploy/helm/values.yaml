# 1, 3 or 5. The number cannot be changed after the installation.
members: 3

# Build the image from deploy/Dockerfile.
image: raftkv:0.10.0
imagePullSecrets: []

# Each of these names a Secret in the release's namespace, and enables the feature. The chart generates no keys, so
# an upgrade cannot replace them and an uninstallation cannot delete them.
tlsSecret: ""         # ca.pem, node.pem and node-key.pem
aclSecret: ""         # admin.token, the first management token; needs tlsSecret
encryptionSecret: ""  # encryption.keys

# The chart needs tlsSecret and aclSecret, unless this is true. Without them, any pod can read and change all data.
insecure: false

# Further settings of raftkvd, such as {log-level: debug}. Anyone who can read the pods can read them.
# Quote "on" and "off", which YAML would read as booleans.
settings: {}

# Kubernetes does not allow an upgrade to change the size or the class.
storageSize: 10Gi
storageClass: ""      # empty: the default class

# The image is Debian 13, where a member needs 1.5Gi for 10,000 instances: see docs/operations/sizing-and-supervising.md.
resources:
  requests: {cpu: 200m, memory: 128Mi}
  limits: {memory: 1Gi}
nodeSelector: {}
tolerations: []

# The user and group of the pods: a number, or "assigned" if the platform chooses. Empty: assigned on OpenShift, otherwise 8500.
userId: ""

# The members' label `app`. Empty: that of the existing members, otherwise the release's name, with "-raftkv" in a dependency.
appLabel: ""

# Spreading of the members over zones: preferred, required or none.
zoneSpread: preferred

# Rejects the deletion of a ready member while another is not ready. Needs Kubernetes 1.30, and the permission to create
# a ValidatingAdmissionPolicy and its binding, which are cluster-wide. Without it, only `helm upgrade` is checked.
admissionPolicy: false

backup:
  claim: ""               # an existing PersistentVolumeClaim; enables the CronJob
  schedule: "17 3 * * *"
  keep: 14
  tokenSecret: ""         # admin.token, a management token; empty: aclSecret

# The name of a file on backup.claim. While it is set, the release has no members, and a Job builds the first member's volume
# from that backup. See "Rebuilding from a backup" in docs/guides/kubernetes.md.
restore: ""
