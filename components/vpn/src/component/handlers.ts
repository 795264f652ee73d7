import { type Accounts, type Device, personIn } from '@mycelium/access/component'
import {
  callerOf,
  ConflictError,
  type Handlers,
  NotReadyError,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { gatewaySubnetOverlapping, type LAN_COMMANDS, vmSubnetsIn } from '@mycelium/lan'
import { DEVICES_MAX, SUBNET_DEFAULT, VPN_KEY } from '../constants.ts'
import { freeAddressIn, isDeviceSubnet, nameServerIn, parseEndpoint } from '../core/addresses.ts'
import { createKeyPair } from '../key-pair.ts'
import type { ServerView, VPN_COMMANDS } from './commands.ts'
import type { Context } from './context.ts'
import { devicesOf } from './permissions.ts'
import type { Reconciler } from './reconciler.ts'
import { SERVER_KEY } from './secret.ts'
import type { ServerRecord, VpnStore } from './store.ts'

type Deps = Context & { readonly store: VpnStore; readonly reconciler: Reconciler }
type All = Handlers<typeof VPN_COMMANDS>

/** Returns the handlers of the commands about the VPN as a whole. */
export function serverHandlers(deps: Deps): Omit<All, 'vpn.add' | 'vpn.remove'> {
  const { store, reconciler, access } = deps
  const viewOf = ({ endpoint, subnet }: ServerRecord): ServerView => ({
    endpoint,
    subnet,
    ...reconciler.address.status,
  })
  return {
    'vpn.enable': async (input, options) => {
      const endpoint = parseEndpoint(input.endpoint)
      if (endpoint === undefined)
        throw new UsageError(
          'the endpoint must be a DNS name or an IPv4 address, with an optional :PORT',
        )
      const decide = async (now: ServerRecord | undefined) => {
        const subnet = input.subnet ?? now?.subnet ?? SUBNET_DEFAULT
        if (now?.subnet === subnet) return { value: { ...now, endpoint } }
        if (now) throw new ConflictError(`the VPN has the subnet ${now.subnet}: disable it first`)
        await checkNetwork(deps, subnet, options)
        const { privateKey, publicKey } = createKeyPair()
        const record = { version: 1, endpoint, subnet, publicKey, copies: {} } as const
        return { value: SERVER_KEY.seal(deps, record, Buffer.from(privateKey, 'base64')) }
      }
      const { value } = await store.update(VPN_KEY, decide, options)
      await reconciler.untilHeld(options)
      return viewOf(value)
    },
    'vpn.disable': async ({ removeDevices }, options) => {
      await access.accounts.change(({ people }) => {
        if (devicesOf(people).length > 0 && !removeDevices)
          throw new ConflictError('the VPN has devices, which would have to be added again', {
            remedy: 'add --remove-devices',
          })
        return { people: people.map((person) => ({ ...person, devices: undefined })) }
      }, options)
      // The address goes first, because a VPN that is still enabled after a crash takes one again.
      await reconciler.address.release(options)
      await store.update(VPN_KEY, (now) => ({ value: undefined, isUnchanged: !now }), options)
      return {}
    },
    'vpn.list': async (_, options) => {
      const record = await store.read(VPN_KEY, options)
      const { people } = await access.accounts.read(options)
      const devices = devicesOf(people).map(({ person, name, address, publicKey }) => {
        const { handshakeAtMs, endpoint } = reconciler.sightings.of(publicKey) ?? {}
        return { person, device: name, address, handshakeAtMs, endpoint }
      })
      return { server: record && viewOf(record.value), devices }
    },
  }
}

/** Returns the handlers of the commands about one device. */
export function deviceHandlers(deps: Deps): Pick<All, 'vpn.add' | 'vpn.remove'> {
  const { store, access } = deps
  return {
    'vpn.add': async ({ person, device: name, publicKey }, options) => {
      const record = await store.read(VPN_KEY, options)
      if (record === undefined)
        throw new NotReadyError('the VPN is disabled', {
          fix: 'mycelium vpn enable --endpoint HOST',
        })
      const { endpoint, subnet, publicKey: serverKey, lastAddress } = record.value
      const routes = requireRoutes(deps)
      let address = ''
      await access.accounts.change((now) => {
        const [all, { devices = [] }] = [devicesOf(now.people), personIn(now, person)]
        if (devices.some((one) => one.name === name))
          throw new ConflictError(`${person} has a device ${name}`, {
            remedy: `mycelium vpn remove ${person} ${name}`,
          })
        if ([record.value, ...all].some((one) => one.publicKey === publicKey))
          throw new ConflictError('that key is in use')
        const taken = all.map((one) => one.address)
        address = freeAddressIn(subnet, taken, lastAddress) ?? ''
        if (!address) throw new ConflictError(`a VPN has at most ${DEVICES_MAX} devices`)
        return withDevices(now, person, [...devices, { name, publicKey, address }])
      }, options)
      const advance = (now: ServerRecord | undefined) => ({
        value: now && { ...now, lastAddress: address },
        isUnchanged: now?.publicKey !== serverKey,
      })
      await store.update(VPN_KEY, advance, options)
      return { address, nameServer: nameServerIn(subnet), serverKey, endpoint, routes }
    },
    'vpn.remove': async ({ person, device }, options) => {
      await access.accounts.change((now) => {
        const { devices = [] } = personIn(now, person)
        const others = devices.filter(({ name }) => name !== device)
        if (others.length < devices.length) return withDevices(now, person, others)
        throw new UsageError(`${person} has no device ${device}: see mycelium vpn list`)
      }, options)
      return {}
    },
  }
}

function withDevices({ people }: Accounts, person: string, devices: readonly Device[]) {
  return { people: people.map((one) => (one.name === person ? { ...one, devices } : one)) }
}

/** Returns the subnets of the guests. @throws {NotReadyError} no gateway has chosen one yet */
function requireRoutes({ directory }: Deps): string[] {
  const routes = vmSubnetsIn(directory)
  if (routes.length > 0) return routes
  throw new NotReadyError('the network has no gateway', { fix: 'deploy a project first' })
}

/** Refuses a new VPN that could not work. */
async function checkNetwork(deps: Deps, subnet: string, options: AbortOptions): Promise<void> {
  if (!isDeviceSubnet(subnet))
    throw new UsageError(
      `the subnet must be a private /24 outside 10.199.x and 172.x, such as ${SUBNET_DEFAULT}`,
    )
  if (deps.isDev)
    throw new NotReadyError('a dev network has no VPN', { fix: 'start a node without --dev' })
  const lan = await callerOf<typeof LAN_COMMANDS>(deps)('house.list', {}, options)
  if (lan.range === undefined || lan.range === 'own')
    throw new NotReadyError('the VPN needs an address on the LAN', {
      fix: 'mycelium lan range dhcp',
    })
  requireRoutes(deps)
  const used = gatewaySubnetOverlapping(deps.directory, subnet)
  if (used) throw new ConflictError(`${subnet} overlaps ${used}: choose another with --subnet`)
}
