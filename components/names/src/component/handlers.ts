import {
  type ActorOptions,
  callerOf,
  checkReleases,
  ConflictError,
  type InputOf,
  type NodeContext,
  type ResultOf,
  type StateService,
  UsageError,
} from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import type { LAN_COMMANDS } from '@mycelium/lan'
import { NETWORKS_MAX } from '../constants.ts'
import { freeVlan } from '../core/free-vlan.ts'
import { addressIn, type PrivateNetwork, subnetOf } from '../core/networks.ts'
import type { Commands, NetworkView } from './commands.ts'
import type { NetworkStore } from './store.ts'

interface Context extends NodeContext, StateService {
  readonly store: NetworkStore
}

type Named = InputOf<Commands['network.create']>
type Result<Name extends keyof Commands> = Promise<ResultOf<Commands[Name]>>

const namespaceOf = ({ namespace }: Named, { actor }: ActorOptions): string =>
  actor?.namespace ?? namespace ?? DEFAULT_NAMESPACE

export async function list({ store }: Context, options: ActorOptions): Result<'network.list'> {
  const networks = (await store.list(options)).flatMap((record) =>
    record.networks.map((network) => viewOf(network, record.namespace)),
  )
  return { networks }
}

export async function create(
  context: Context,
  input: Named,
  options: ActorOptions,
): Result<'network.create'> {
  const [{ name }, namespace] = [input, namespaceOf(input, options)]
  // A gateway of an earlier release drops the frames of private networks.
  checkReleases(context, '0.1.0')
  const lan = await callerOf<typeof LAN_COMMANDS>(context)('house.list', {}, options)
  const added = (now: readonly PrivateNetwork[]): PrivateNetwork[] => {
    if (now.some((one) => one.name === name))
      throw new ConflictError(`there is a private network ${name} already`)
    if (now.length >= NETWORKS_MAX)
      throw new ConflictError(`a namespace has at most ${NETWORKS_MAX} private networks`)
    const vlan = freeVlan([...(lan.subnets ?? []), ...now.map((one) => subnetOf(one.vlan))])
    if (vlan === undefined)
      throw new ConflictError('the gateways have routes to all of 10.199.0.0/16 and 172.16.0.0/16')
    return [...now, { name, vlan, members: [] }]
  }
  const networks = await context.store.change(namespace, added, options)
  return { network: viewOf(networks.at(-1)!, namespace) }
}

export async function remove(
  context: Context,
  input: Named,
  options: ActorOptions,
): Result<'network.remove'> {
  const [{ name }, namespace] = [input, namespaceOf(input, options)]
  const removed = (now: readonly PrivateNetwork[]): PrivateNetwork[] => {
    const network = now.find((one) => one.name === name)
    if (network === undefined)
      throw new UsageError(`the namespace ${namespace} has no private network ${name}`)
    if (network.members.length === 0) return now.filter((one) => one !== network)
    const members = network.members.map(({ project }) => project).join(', ')
    throw new ConflictError(`${name} is used by ${members}`, { remedy: 'first deploy without it' })
  }
  await context.store.change(namespace, removed, options)
  return { name }
}

function viewOf({ name, vlan, members }: PrivateNetwork, namespace: string): NetworkView {
  return {
    name,
    namespace,
    subnet: subnetOf(vlan),
    members: members.map(({ project, services }) => ({
      project,
      services: services.map(({ service, host, aliases }) => {
        return { service, address: addressIn(vlan, host), aliases: [...aliases] }
      }),
    })),
  }
}
