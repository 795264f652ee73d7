/** The input and output schemas of the VPN's commands. */
import { type CommandSpecs, namespaceName as name, nothing } from '@mycelium/component'
import * as z from 'zod'

const device = z.lazy(() => z.object({ person: name, device: name }))
const server = z.lazy(() =>
  z.object({
    endpoint: z.string(),
    subnet: z.string(),
    /** The LAN address to which the router must forward, and the node that has it now. */
    address: z.string().optional(),
    holder: z.string().optional(),
    /** Why there is no address or holder, and what to do. */
    lack: z.string().optional(),
  }),
)
export type ServerView = z.output<typeof server>

const ADMIN = { where: 'daemon', access: { role: 'admin', on: 'network' } } as const
const CHANGE = {
  ...ADMIN,
  authority: 'admin',
  isAudited: true,
  auditedFields: ['endpoint', 'subnet', 'removeDevices', 'person', 'device', 'publicKey'],
  // Enabling waits for a holder, and disabling for the DHCP server.
  silenceMs: 90_000,
  output: nothing,
} as const

export const VPN_COMMANDS = {
  'vpn.enable': {
    ...CHANGE,
    summary: 'Enable the VPN, or change its endpoint',
    input: z.lazy(() =>
      z.object({ endpoint: z.string().max(300), subnet: z.string().max(18).optional() }),
    ),
    output: server,
  },
  'vpn.disable': {
    ...CHANGE,
    summary: "Disable the VPN, and delete the server's key",
    input: z.lazy(() => z.object({ removeDevices: z.boolean().default(false) })),
  },
  'vpn.add': {
    ...CHANGE,
    summary: "Add a person's device, and show its configuration once",
    input: z.lazy(() =>
      device.unwrap().extend({
        // Each key has only one spelling, so that a second use of it is noticed.
        publicKey: z.string().regex(/^[A-Za-z\d+/]{42}[AEIMQUYcgkosw048]=$/, 'is no WireGuard key'),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        address: z.string(),
        nameServer: z.string(),
        serverKey: z.string(),
        endpoint: z.string(),
        routes: z.array(z.string()),
      }),
    ),
  },
  'vpn.remove': { ...CHANGE, summary: 'Remove a device, and cut it off', input: device },
  'vpn.list': {
    ...ADMIN,
    authority: 'read',
    summary: 'Show the VPN and its devices',
    input: nothing,
    output: z.lazy(() => {
      const listed = device.unwrap().extend({
        address: z.string(),
        /** Its last handshake, and the `ADDRESS:PORT` that it has had since. */
        handshakeAtMs: z.int().optional(),
        endpoint: z.string().optional(),
      })
      return z.object({ server: server.optional(), devices: z.array(listed) })
    }),
  },
} as const satisfies CommandSpecs
