/**
 * Connects the `external` networks of a model to private networks. Each stays a bridge in the
 * guest, which gives its services their route out, DNS and published ports. They get a second
 * interface for the other projects.
 */
import { advise, type Advised } from '@mycelium/interface/errors'
import {
  addressIn,
  type Attachment,
  type JoinRequest,
  POOL_SIZE,
  subnetOf,
} from '@mycelium/names/core'
import { asksToStartFirst } from '../../core/https/start-first.ts'
import {
  type ComposeModel,
  type ComposeResource,
  type ComposeService,
  replicasOf,
} from '../../core/model/project-source.ts'
import { mapValues } from '../../core/model/move-paths.ts'
import { joinedBy, WAS_EXTERNAL } from '../../core/model/networks.ts'

/** One address of the pool stays free for a one-off container. */
const POOLED_MAX = POOL_SIZE - 1

function externalsOf({ networks = {} }: ComposeModel) {
  return Object.entries(networks)
    .filter(([, network]) => network.external || network[WAS_EXTERNAL])
    .map(([key, { name, external }]) => {
      return { key, name: typeof name === 'string' ? name : key, isOptional: !external }
    })
}

/** Returns the services on an external network, for which a file may have several keys. */
function servicesOn(model: ComposeModel, network: string) {
  const keys = externalsOf(model).flatMap(({ key, name }) => (name === network ? key : []))
  return Object.entries(model.services).flatMap(([service, definition]) => {
    const joined = Object.entries(joinedBy(definition)).filter(([key]) => keys.includes(key))
    const names = [definition['container_name'], ...joined.flatMap(([, how]) => how?.aliases)]
    const aliases = [...new Set(names)].filter((name) => typeof name === 'string')
    return joined.length > 0 ? { service, aliases, containers: containersOf(definition) } : []
  })
}

/** Returns the most containers that a service has at a time. Two cannot share an address. */
function containersOf(service: ComposeService): number {
  return replicasOf(service) * (asksToStartFirst(service) ? 2 : 1)
}

export function joinRequestsOf(model: ComposeModel): JoinRequest[] {
  return [...Map.groupBy(externalsOf(model), ({ name }) => name)].flatMap(([name, keys]) => {
    const all = servicesOn(model, name)
    const services = all.filter(({ containers }) => containers <= 1)
    return all.length > 0 ? { name, services, isOptional: keys.every((one) => one.isOptional) } : []
  })
}

/** Describes the services that take their addresses from the project's pool. */
export function checkPools(
  model: ComposeModel,
  attachments: readonly Attachment[],
): { readonly warnings: string[]; readonly lacks: Advised[] } {
  const [warnings, lacks]: [string[], Advised[]] = [[], []]
  for (const { name } of attachments) {
    const pooled = servicesOn(model, name).filter(({ containers }) => containers > 1)
    for (const { service } of pooled) {
      warnings.push(
        `${service} has replicas or order: start-first, so it has no fixed address on the ` +
          `network ${name}. It reaches the other projects, but they cannot find it by name`,
      )
    }
    const count = pooled.reduce((sum, { containers }) => sum + containers, 0)
    if (count <= POOLED_MAX) continue
    lacks.push(
      advise(
        `replicas and start-first need ${count} addresses on the network ${name}, ` +
          `and a project has ${POOLED_MAX}`,
        'use fewer replicas',
      ),
    )
  }
  return { warnings, lacks }
}

/** Describes how the attachments of a project change. */
export function attachmentLines(
  before: readonly Attachment[],
  after: readonly Attachment[],
): string[] {
  const lineOf = ({ name, vlan, services }: Attachment): string => {
    const addresses = services.map(({ service, host }) => `${service} is ${addressIn(vlan, host)}`)
    return [`private network ${name}: joined`, ...addresses].join(', ')
  }
  const left = before.filter(({ name }) => !after.some((one) => one.name === name))
  return [
    ...after.map(lineOf).filter((line) => !before.map(lineOf).includes(line)),
    ...left.map(({ name }) => `private network ${name}: left`),
  ]
}

/** Returns the model that the guest runs. It has no external network. */
export function withPrivateNetworks(
  model: ComposeModel,
  attachments: readonly Attachment[],
): ComposeModel {
  if (externalsOf(model).length === 0) return model
  const networks: Record<string, ComposeResource> = mapValues(
    model.networks ?? {},
    ({ external: _, [WAS_EXTERNAL]: __, ...own }) => own,
  )
  const services = { ...model.services }
  for (const attachment of attachments) {
    const { name, vlan, pool } = attachment
    // With another pool it has another name, so that `planSubnets` removes the earlier network.
    const key = `vlan-${vlan}-${pool}`
    networks[key] = { name: key, ...ipvlanOf(attachment) }
    for (const { service } of servicesOn(model, name)) {
      const { host } = attachment.services.find((one) => one.service === service) ?? {}
      const how = host === undefined ? null : { ipv4_address: addressIn(vlan, host) }
      const before = services[service]!
      services[service] = { ...before, networks: { ...joinedBy(before), [key]: how } }
    }
  }
  return { ...model, services, networks }
}

function ipvlanOf({ vlan, pool }: Attachment): ComposeResource {
  const range = `${addressIn(vlan, pool)}/${32 - Math.log2(POOL_SIZE)}`
  return {
    driver: 'ipvlan',
    // The engine allows one such network on each parent, and creates the VLAN interface itself.
    driver_opts: { parent: `eth0.${vlan}` },
    internal: true,
    // Nothing answers at `gateway`. Without it, the engine would reserve an address of the pool.
    ipam: { config: [{ subnet: subnetOf(vlan), ip_range: range, gateway: addressIn(vlan, 1) }] },
  }
}
