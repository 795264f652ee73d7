import type { RunningComponent } from '@mycelium/component'
import { Clients } from './clients.ts'
import type { ETCD_COMMANDS } from './commands.ts'
import { checkFullNode, type EtcdContext, SPACES } from './context.ts'
import type { EtcdOfNode } from './for-kubernetes.ts'
import { NodeKubernetesStore } from './kubernetes-store.ts'
import { addressOf, type EtcdConfig } from './settings.ts'
import { othersOf, UsersServer } from './users-server.ts'

export function createEtcd(
  context: EtcdContext,
  { etcdListen, etcdNames: names }: EtcdConfig,
): RunningComponent<typeof ETCD_COMMANDS> {
  const clients = new Clients(context.keySpace(SPACES.clients))
  const address = addressOf(etcdListen)
  const server = address && new UsersServer(context, clients, { ...address, names })
  const kubernetesStore = new NodeKubernetesStore(context)
  const ask = <Result>(work: () => Promise<Result>): Promise<Result> => {
    checkFullNode(context)
    return context.askState(work)
  }
  return {
    start: () => server?.start(),
    handlers: {
      'etcd.status': async () => {
        const admitted = await ask(() => clients.list())
        const { revision, compactRevision, bytes } = context.keySpace(SPACES.users).view
        const own = server?.urls.length
          ? [{ node: context.membership.node, urls: server.urls }]
          : []
        const servers = [...own, ...othersOf(context)].map(({ node, urls }) => {
          return { node, urls: [...urls] }
        })
        return { servers, revision, compactRevision, bytes, clients: [...admitted.values()] }
      },
      'etcd.admit': ({ name }) => ask(() => clients.admit(name)),
      'etcd.revoke': async ({ name }) => {
        await ask(() => clients.revoke(name))
        return {}
      },
    },
    provides: { kubernetesStore } satisfies EtcdOfNode,
    isBusy: () => server !== undefined || kubernetesStore.isServed,
    checks: () => (server ? [server.check()] : []),
    offers: () => server?.offers() ?? [],
    [Symbol.asyncDispose]: async () => {
      await kubernetesStore.close()
      await server?.[Symbol.asyncDispose]()
    },
  }
}
