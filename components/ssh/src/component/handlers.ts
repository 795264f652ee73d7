import { callerOf, type Handlers, NotReadyError, requireFullNode } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { readPublicKey } from '@mycelium/component/ssh-key'
import type { LAN_COMMANDS } from '@mycelium/lan'
import { SSH_KEY } from '../constants.ts'
import type { SSH_COMMANDS, SshView } from './commands.ts'
import type { Context } from './context.ts'
import { knownHostsLine } from './describe.ts'
import { fingerprintOf } from './keys.ts'
import type { Reconciler } from './reconciler.ts'

/** The service under which each full node offers its addresses. */
export const SERVICE = 'mycelium-ssh'
/** How long `ssh on` waits for the listener and the network's address. */
const READY_MS_MAX = 15_000
const OFF: SshView = { isOn: false, shared: [], machines: [] }

export function sshHandlers(context: Context, server: Reconciler): Handlers<typeof SSH_COMMANDS> {
  const { store, access, networkAddress, ports } = context
  const handler =
    <Given extends unknown[], Result>(work: (...given: Given) => Promise<Result>) =>
    (...given: Given): Promise<Result> => {
      requireFullNode(context, 'manage SSH')
      return context.askState(() => work(...given))
    }
  return {
    'ssh.show': handler(async (_, options) =>
      store.values.length > 0 || (await store.read(SSH_KEY, options))
        ? viewOf(context, server)
        : OFF,
    ),
    'ssh.on': handler((_, options) => switchOn(context, server, options)),
    'ssh.off': handler(async (_, options) => {
      await store.update(SSH_KEY, () => ({ value: undefined }), options)
      // This goes on without its caller, whose own session may just have ended.
      await networkAddress.release([ports.shared], {})
      return OFF
    }),
    'ssh.list': handler(async (_, options) => ({ keys: await access.sshKeys.list(options) })),
    'ssh.add': handler(({ publicKey, ...key }, options) => {
      const fingerprint = fingerprintOf(readPublicKey(publicKey).bytes)
      return access.sshKeys.add({ ...key, fingerprint }, options)
    }),
    'ssh.remove': handler(({ key }, options) =>
      access.sshKeys.remove(key, options).then(() => ({})),
    ),
  }
}

async function switchOn(context: Context, server: Reconciler, options: AbortOptions) {
  const { store, access, networkAddress } = context
  await access.authority.ensure(options)
  await store.update(SSH_KEY, (now) => ({ value: now ?? { version: 1 } }), options)
  const lan = await callerOf<typeof LAN_COMMANDS>(context)('house.list', {}, options)
  const hasVirtualIps = lan.range !== undefined && lan.range !== 'own'
  const isReady = (): boolean =>
    server.addresses.length > 0 && (!hasVirtualIps || networkAddress.current().holder !== undefined)
  await server.loop.until(() => isReady() || server.faults.length > 0, {
    ...options,
    withinMs: READY_MS_MAX,
  })
  if (server.faults[0]) throw new NotReadyError(server.faults[0].message, server.faults[0])
  return viewOf(context, server)
}

function viewOf(context: Context, server: Reconciler): SshView {
  const { membership, directory, networkAddress, ports } = context
  const { address, name, lack: sharedLack } = networkAddress.current()
  const shared = address ? [name, address].map((host) => `${host}:${ports.shared}`) : []
  // Any member can make an offer, so only those of full nodes count.
  const peers = membership.status().network?.authorities.filter((one) => one !== membership.node)
  const offered = directory
    .offersOf(SERVICE)
    .filter(({ node, isReached }) => isReached && peers?.includes(node))
    .flatMap(({ details }) => details?.['addresses'] ?? [])
  const machines = [...server.addresses, ...offered]
  const { fingerprint, publicKey } = context.hostKey()
  const all = [...shared, ...machines]
  const knownHosts = all.length > 0 ? knownHostsLine(all, publicKey) : undefined
  return { isOn: true, shared, sharedLack, machines, fingerprint, knownHosts }
}
