/** The schemas of the LAN commands. They keep their released names, `house.*`. */
import { type CommandSpecs, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'
import { vmName } from '../vm-name.ts'

/** The key of the LAN's single record in the shared state. */
export const LAN_KEY = 'placement/house/plan'
/** How often `-p` may be given. */
export const PORT_ROWS_MAX = 64

/** The most servers that one VM reaches from its virtual IP. */
const SERVERS_MAX = 64

export const servers = z.lazy(() =>
  z.array(z.object({ address: z.ipv4(), port: z.int().min(1).max(65_535) })).max(SERVERS_MAX),
)

/** The most names that lead to one VM. */
const NAMES_MAX = 64

export const routedNames = z.lazy(() => z.array(z.string().max(254)).max(NAMES_MAX))

/** The shared address. It is absent if nothing needs it, or if no gateway has asked DHCP yet. */
const sharedAddress = z.lazy(() => z.object({ address: z.string().optional() }))

const published = z.lazy(() =>
  z.object({
    vm: z.string(),
    /** The address at which the LAN reaches the VM now. */
    address: z.string().optional(),
    /** The address or name that stays valid when another gateway takes over. */
    host: z.string().optional(),
    /** Its mDNS names. */
    names: z.array(z.string()),
    ports: z.array(z.string()),
    /** The TCP servers that it reaches from its address. */
    outgoing: servers.optional(),
    /** The URLs that work now. */
    urls: z.array(z.string()),
    holder: nodeId.optional(),
    /** Gateways that can take over from the holder. */
    standbys: z.array(nodeId),
    /** Messages about anything that does not work or works differently. */
    notes: z.array(z.string()),
  }),
)

export type Published = z.output<typeof published>

/** A VM's card on the LAN. */
const device = z.lazy(() =>
  published.unwrap().pick({ vm: true, holder: true, standbys: true, notes: true }).extend({
    mac: z.string(),
    /** The IPv4 address that it has last got by DHCP. */
    address: z.string().optional(),
  }),
)

export type Device = z.output<typeof device>

/** The daemon's commands for publishing VMs on the LAN. */
export const LAN_COMMANDS = {
  'house.list': {
    summary: 'List the LAN address range and the published VMs',
    access: {
      role: 'read',
      on: 'anywhere',
      lists: { field: 'vms', by: 'vm', also: ['routes', 'devices'] },
    },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        range: z.string().optional(),
        vms: z.array(published),
        /** The VMs that are devices on the LAN, if there are any. */
        devices: z.array(device).optional(),
        /** The shared address, while it is reserved or has names. */
        shared: z
          .object({
            address: z.string().optional(),
            holder: nodeId.optional(),
            /** Gateways that can take over from the holder. */
            standbys: z.array(nodeId).optional(),
            notes: z.array(z.string()),
          })
          .optional(),
        /** The names that lead to VMs at the shared address. */
        routes: z
          .array(z.object({ vm: z.string(), names: z.array(z.string()), isPublic: z.boolean() }))
          .optional(),
        /** The address to which a router forwards the VPN's port. */
        vpnAddress: z.string().optional(),
        /** Says that this address does not answer, if so. */
        vpnNote: z.string().optional(),
        /** The network's own address, once a component has served there. */
        network: z
          .object({
            name: z.string(),
            address: z.string().optional(),
            holder: nodeId.optional(),
            lack: z.string().optional(),
          })
          .optional(),
        /** The subnets of the LAN, the gateways and the VMs, which a guest must not use inside. */
        subnets: z.array(z.string()).optional(),
      }),
    ),
  },
  'house.range': {
    summary: 'Reserve a range of LAN addresses for VMs',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['range'],
    input: z.lazy(() => z.object({ range: z.string().max(64) })),
    output: z.lazy(() =>
      z.object({
        range: z.string().optional(),
        isHere: z.boolean(),
        /** For `own`: a member whose release does not know that choice, and drops it. */
        earlierNode: z.string().optional(),
      }),
    ),
  },
  'house.accept': {
    summary: 'Accept the addresses that have changed',
    access: { role: 'operate', on: 'network' },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: [],
    input: nothing,
    output: z.lazy(() => z.object({ addresses: z.array(z.string()) })),
  },
  'house.publish': {
    summary: 'Publish exactly these ports of a VM on the LAN',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['vm', 'ports'],
    silenceMs: 120_000,
    input: z.lazy(() =>
      z.object({
        vm: vmName,
        ports: z.array(z.string().max(64)).max(PORT_ROWS_MAX),
        /** The TCP servers that it reaches from its address. If absent, they stay as they are. */
        outgoing: servers.optional(),
        isShared: z.boolean().default(false),
      }),
    ),
    output: published,
  },
  'house.unpublish': {
    summary: "Close a VM's published ports and release its virtual IP",
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['vm'],
    input: z.lazy(() => z.object({ vm: vmName })),
    output: z.lazy(() => z.object({ vm: z.string() })),
  },
  'house.route': {
    summary: 'Route exactly these DNS names to a VM at the shared address',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['vm', 'names', 'isPublic'],
    silenceMs: 120_000,
    input: z.lazy(() =>
      z.object({ vm: vmName, names: routedNames, isPublic: z.boolean().default(false) }),
    ),
    output: sharedAddress,
  },
  'house.reserve-shared': {
    summary: 'Keep the shared address even while no VM uses it',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['isReserved'],
    silenceMs: 120_000,
    input: z.lazy(() => z.object({ isReserved: z.boolean() })),
    output: sharedAddress,
  },
} as const satisfies CommandSpecs
