import { SharedSecret } from '@mycelium/component/records'
import { CONFIG_PREFIX } from '@mycelium/spores'
import type { Roster } from '../core/roster.ts'

/** The key of the roster in the shared state. */
export const ROSTER_KEY: string = `${CONFIG_PREFIX}kubernetes`

const NEW_CLUSTER_FIX =
  "save the cluster's objects, run mycelium kubernetes disable on each of its machines, " +
  'with --erase on the last server, and enable it again with new values in its Secrets'

/**
 * The secrets of the cluster, which every full node has in its replica of the shared state. They
 * are erased together with the roster.
 */
export const CLUSTER_SECRET: SharedSecret = new SharedSecret({
  records: ROSTER_KEY,
  field: 'holders',
  owner: 'the cluster',
  contents: {
    'kubernetes-keys': {
      title: 'the CA, the tokens and the Secrets of Kubernetes',
      fix: NEW_CLUSTER_FIX,
    },
  },
})

/** What an agent that is no full node gets: K3s' agent token or a kubelet's keys, and Secrets. */
export const AGENT_SECRET: SharedSecret<Partial<Roster>> = new SharedSecret({
  records: ROSTER_KEY,
  within: 'agents',
  field: 'holders',
  owner: 'the cluster',
  usersOf: ({ machines = [] }, fullNodes) =>
    machines.map(({ node }) => node).filter((node) => !fullNodes.includes(node)),
  contents: {
    'kubernetes-agent': {
      title: 'the credentials of a Kubernetes agent, and the Secrets of its pods',
      fix: `change those Secrets. If a server has --expose, ${NEW_CLUSTER_FIX}`,
    },
  },
})
