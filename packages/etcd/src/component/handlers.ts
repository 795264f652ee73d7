import type { Handlers } from '@mycelium/component'
import type { Clients } from './clients.ts'
import type { ETCD_COMMANDS } from './commands.ts'
import { checkFullNode, type EtcdContext } from './context.ts'
import { describeEtcd } from './describe.ts'
import type { UsersServer } from './users-server.ts'

/** Returns the handlers of the etcd commands, which work only on full nodes. */
export function etcdHandlers(
  context: EtcdContext,
  clients: Clients,
  server: UsersServer | undefined,
): Handlers<typeof ETCD_COMMANDS> {
  const ask = <Result>(work: () => Promise<Result>): Promise<Result> => {
    checkFullNode(context)
    return context.askState(work)
  }
  return {
    'etcd.status': async () => {
      const admitted = await ask(() => clients.list())
      return { ...describeEtcd(context, server), clients: [...admitted.values()] }
    },
    'etcd.admit': ({ name }) => ask(() => clients.admit(name)),
    'etcd.revoke': async ({ name }) => {
      await ask(() => clients.revoke(name))
      return {}
    },
    'etcd.reset': async () => {
      await ask(() => clients.reset())
      return {}
    },
  }
}
