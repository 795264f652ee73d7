import type { Providing } from '@mycelium/component'
import { Clients } from './clients.ts'
import type { ETCD_COMMANDS } from './commands.ts'
import { type EtcdContext } from './context.ts'
import type { EtcdOfNode } from './for-kubernetes.ts'
import { etcdHandlers } from './handlers.ts'
import { NodeKubernetesStore } from './kubernetes-store.ts'
import { addressOf, type EtcdConfig } from './settings.ts'
import { UsersServer } from './users-server.ts'

export function createEtcd(
  context: EtcdContext,
  { etcdListen, etcdNames: names }: EtcdConfig,
): Providing<typeof ETCD_COMMANDS, EtcdOfNode> {
  const clients = new Clients(context)
  const address = addressOf(etcdListen)
  const server = address && new UsersServer(context, clients, { ...address, names })
  const kubernetesStore = new NodeKubernetesStore(context)
  return {
    start: () => server?.start(),
    handlers: etcdHandlers(context, clients, server),
    provides: { kubernetesStore },
    isBusy: () => server !== undefined || kubernetesStore.isServed,
    fullNodeWork: () => [
      ...(server ? ['the etcd API (etcdListen)'] : []),
      ...(kubernetesStore.isServed ? ['a Kubernetes server'] : []),
    ],
    checks: () => (server ? [server.check()] : []),
    offers: () => server?.offers() ?? [],
    [Symbol.asyncDispose]: async () => {
      await kubernetesStore.close()
      await server?.[Symbol.asyncDispose]()
    },
  }
}
