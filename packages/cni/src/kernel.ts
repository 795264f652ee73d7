/** Manages this machine's interfaces, routes and rules. All but the tunnel outlive the process. */
import { messageOf } from '@mycelium/interface/errors'
import { formatIpv4, parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { VETH_PREFIX, MAC, MTU, NETWORK_NAME } from './constants.ts'
import { type AddressPlan, gatewayOf } from './core/address-plan.ts'
import { type Attachment, vethOf } from './core/attachment.ts'
import { formatRange, isIn, type Range } from './core/ipv4.ts'
import { KERNEL_PROBES, NO_RULES } from './core/rule-set.ts'
import { type FlowOwners, staleFlows } from './core/udp-flows.ts'
import { CniSystemError } from './errors.ts'
import { checkPrograms, run } from './programs.ts'
import type { ShimRequest } from './wire.ts'

/** The routing protocol number that marks our routes. It is unassigned in iproute2's rt_protos. */
const PROTOCOL = 109
/** The routing table from pods to other machines' host addresses, and the priority of its rule. */
const TABLE = 28_025

type Sandbox = Pick<ShimRequest, 'sandbox' | 'device'>

interface Interface {
  readonly ifname: string
  readonly addr_info: readonly { readonly local: string }[]
}

const batch = (lines: readonly string[]): Promise<string> =>
  run('ip', ['-batch', '-'], `${lines.join('\n')}\n`)
const batchIn = (sandbox: string, lines: readonly string[]): Promise<string> =>
  run('nsenter', [`--net=${sandbox}`, 'ip', '-batch', '-'], `${lines.join('\n')}\n`)

/** Runs an `ip` query. Older versions print an empty object for each entry that they filter out. */
async function list<Entry>(words: string): Promise<Partial<Entry>[]> {
  return JSON.parse((await run('ip', ['-json', '-N', ...words.split(' ')])) || '[]') as Entry[]
}

/** Checks that this machine can run pods, and rejects with what it lacks. */
export async function checkMachine(clusterRange: Range): Promise<void> {
  checkPrograms()
  for (const { ifname, addr_info: addresses = [] } of await list<Interface>('-4 addr list')) {
    const clash = addresses.find(({ local }) => isIn(clusterRange, parseIpv4Lenient(local) ?? -1))
    if (!clash || ifname === NETWORK_NAME) continue
    const why = `${ifname} has ${clash.local}, and ${formatRange(clusterRange)} is for pods`
    throw new CniSystemError(why, { remedy: 'give that network another range' })
  }
  const probe = `${VETH_PREFIX}-probe`
  await removeVeth(probe)
  await batch([`link add ${probe} type veth peer name ${probe}2`, `link del ${probe}`]).catch(
    lacking('CONFIG_VETH'),
  )
  await list('-4 rule list').catch(lacking('CONFIG_IP_MULTIPLE_TABLES'))
}

const lacking =
  (option: string) =>
  (cause: unknown): never => {
    const message = messageOf(cause)
    const why = /not permitted/.test(message) ? 'pods need root' : `the kernel lacks ${option}`
    throw new CniSystemError(`${why} (${message})`, { cause })
  }

/** Applies an nftables rule set atomically: on failure, the previous rules stay. */
export async function applyRules(rules: string): Promise<void> {
  try {
    await run('nft', ['-f', '-'], rules)
  } catch (error) {
    for (const [option, probe] of KERNEL_PROBES)
      await run('nft', ['--check', '-f', '-'], probe).catch(lacking(option))
    throw error
  }
}

/** Configures the tunnel interface, and routes the other machines' addresses through it. */
export async function applyRoutes(clusterRange: Range, plan: AddressPlan): Promise<void> {
  const cluster = formatRange(clusterRange)
  const gateway = plan.ownRange && formatIpv4(gatewayOf(plan.ownRange))
  const machines = plan.peerAddresses.map(formatIpv4)
  const [tunnel] = await list<Interface>(`-4 addr list dev ${NETWORK_NAME}`)
  const routes = await list<{ dst: string; table: string }>(
    `-4 route list table all proto ${PROTOCOL}`,
  )
  const gone = routes.filter(
    ({ dst = '', table }) => table === `${TABLE}` && !machines.includes(dst),
  )
  const lead = (to: string, more: string): string[] => [
    // If the tunnel is gone, packets must not leave unencrypted by the default route.
    `route replace blackhole ${to} proto ${PROTOCOL} metric 2 ${more}`,
    `route replace ${to} dev ${NETWORK_NAME} proto ${PROTOCOL} metric 1 ${more}`,
  ]
  await batch([
    `link set ${NETWORK_NAME} address ${MAC} arp off up`,
    ...(tunnel?.addr_info?.some(({ local }) => local !== gateway)
      ? [`addr flush dev ${NETWORK_NAME}`]
      : []),
    ...(gateway ? [`addr replace ${gateway}/32 dev ${NETWORK_NAME}`] : []),
    ...lead(cluster, ''),
    ...gone.map(({ dst }) => `route flush exact ${dst} table ${TABLE}`),
    ...machines.flatMap((address) => lead(address, `table ${TABLE}`)),
    ...((await hasRule()) ? [] : [`rule add from ${cluster} table ${TABLE} priority ${TABLE}`]),
  ])
}

const hasRule = async (): Promise<boolean> =>
  (await list<{ table: string }>('-4 rule list')).some(({ table }) => table === `${TABLE}`)

/** Lists the host ends of the pods' veth pairs. */
export async function listVeths(): Promise<string[]> {
  const links = await list<{ ifname: string }>('-brief link list')
  return links.map(({ ifname = '' }) => ifname).filter((name) => name.startsWith(VETH_PREFIX))
}

/** Connects a sandbox with a veth pair, and sets up its address and routes. */
export async function addVeth(
  attachment: Attachment,
  { sandbox, device }: Sandbox,
  gateway: string,
): Promise<void> {
  const [veth, address] = [vethOf(attachment), formatIpv4(attachment.address)]
  const pair = `link add ${veth} address ${MAC} mtu ${MTU} up type veth peer mtu ${MTU}`
  await run('ip', [...pair.split(' '), 'name', device, 'netns', sandbox])
  await batchIn(sandbox, [
    'link set lo up',
    `link set dev ${device} up`,
    `addr add ${address}/32 dev ${device}`,
    `neigh add ${gateway} lladdr ${MAC} dev ${device} nud permanent`,
    `route add default via ${gateway} dev ${device} onlink`,
  ])
  await batch([`route replace ${address} dev ${veth}`])
}

/** Checks that both ends still have the configuration from {@link addVeth}. */
export async function isConnected(attachment: Attachment, at: Sandbox): Promise<boolean> {
  const address = formatIpv4(attachment.address)
  const routes = await list<{ dev: string }>(`-4 route list exact ${address}`)
  return (
    routes.some(({ dev }) => dev === vethOf(attachment)) &&
    (await batchIn(at.sandbox, [`addr list dev ${at.device} up`])).includes(` ${address}/32 `)
  )
}

export async function raiseLoopback({ sandbox }: Sandbox): Promise<void> {
  await batchIn(sandbox, ['link set lo up'])
}

/** Deletes a veth pair. It is no error if the pair has gone with its sandbox. */
export async function removeVeth(veth: string): Promise<void> {
  await batch([`link del ${veth}`]).catch(async (error: unknown) => {
    if ((await listVeths()).includes(veth)) throw error
  })
}

/** Deletes the UDP conntrack entries that lead to the wrong pod. */
export async function deleteStaleFlows(owners: Omit<FlowOwners, 'addresses'>): Promise<void> {
  const addresses = (await list<Interface>('-4 addr list'))
    .flatMap(({ addr_info: all = [] }) => all)
    .flatMap(({ local }) => (local.startsWith('127.') ? [] : (parseIpv4Lenient(local) ?? [])))
  const flows = await run('shim', ['list-flows'])
  const stale = staleFlows(flows.split('\n'), { ...owners, addresses })
  if (stale.length > 0) await run('shim', ['delete-flows'], `${stale.join('\n')}\n`)
}

/** Removes the veth pairs, routes and nftables tables of the pod network. */
export async function removeAll(): Promise<void> {
  for (const veth of await listVeths()) await removeVeth(veth)
  await batch([
    `route flush table all proto ${PROTOCOL}`,
    ...((await hasRule()) ? [`rule del table ${TABLE}`] : []),
  ])
  await applyRules(NO_RULES)
}
