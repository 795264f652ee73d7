/** The read-only RBAC role of agent daemons and CoreDNS. It has no access to secrets. */
import type { KubernetesObject } from './objects.ts'

/** The role's name, which is also the user name in client certificates. */
export const READER = 'mycelium:reader'

export const READER_ACCOUNT: KubernetesObject = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name: 'mycelium-reader', namespace: 'kube-system' },
}

const RBAC = 'rbac.authorization.k8s.io'
const read = (group: string, ...resources: readonly string[]) => {
  return { apiGroups: [group], resources, verbs: ['list', 'watch'] }
}

export const READER_OBJECTS: readonly KubernetesObject[] = [
  READER_ACCOUNT,
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRole',
    metadata: { name: READER },
    rules: [
      read('', 'namespaces', 'pods', 'services', 'endpoints'),
      read('discovery.k8s.io', 'endpointslices'),
      read('networking.k8s.io', 'networkpolicies'),
    ],
  },
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: READER },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: READER },
    subjects: [
      { kind: 'ServiceAccount', ...READER_ACCOUNT.metadata },
      { apiGroup: RBAC, kind: 'User', name: READER },
    ],
  },
]
