/** The actions and the output of `mycelium vpn`. */
import { clientOf, type OptionsOf } from '@mycelium/component'
import {
  asRaw,
  type CommandAction,
  type PlainLines,
  renderDuration,
  renderTable,
  writeNewFile,
} from '@mycelium/component/cli'
import { LISTEN_PORT } from '../constants.ts'
import { renderConfig } from '../core/device-config.ts'
import { createKeyPair } from '../key-pair.ts'
import { renderQrCode } from '../qr-code.ts'
import { type ServerView, VPN_COMMANDS } from './commands.ts'

type Enabling = OptionsOf<(typeof VPN_COMMANDS)['vpn.enable']>

const run = clientOf(VPN_COMMANDS)

function serverLines({ endpoint, address, holder, lack }: ServerView): string[] {
  const [, port] = endpoint.split(':')
  const forwarding = `your router must forward UDP port ${port} to ${address}:${LISTEN_PORT}`
  return [
    `Devices connect to ${endpoint}${holder ? `, through ${holder}` : ''}`,
    ...(address ? [`Unless that is an edge, ${forwarding}`] : []),
    ...(lack ? [`The VPN does not work now: ${lack}`] : []),
  ]
}

export const listLines: PlainLines<(typeof VPN_COMMANDS)['vpn.list']> = (result, typed) => {
  if (!result.server)
    return [typed('The VPN is disabled. To enable it: mycelium vpn enable --endpoint HOST')]
  const rows = result.devices.map(({ person, device, address, handshakeAtMs, endpoint = '-' }) => {
    const age = handshakeAtMs && renderDuration(Math.max(0, Date.now() - handshakeAtMs))
    return [person, device, address, age ? `${age} ago` : '-', endpoint]
  })
  const table = renderTable(['PERSON', 'DEVICE', 'ADDRESS', 'HANDSHAKE', 'FROM'], rows)
  const none = typed('There is no device. To add one: mycelium vpn add PERSON DEVICE')
  return [...serverLines(result.server), '', ...(rows.length > 0 ? table : [none])]
}

/** The private key never leaves this process, except in its output. */
export const add: CommandAction<{ readonly file?: string }> = async ({ file }, context, args) => {
  const [person = '', device = ''] = args
  const register = async (): Promise<string> => {
    const { privateKey, publicKey } = createKeyPair()
    const profile = await run('vpn.add', { person, device, publicKey }, context)
    return renderConfig(profile, privateKey)
  }
  if (file !== undefined) {
    await writeNewFile(file, async () => Buffer.from(await register()))
    const line = `Import ${file} in the WireGuard app, and then delete it: it has the key.`
    return context.result('mycelium.vpn.add/1', { file }, () => [line])
  }
  const config = await register()
  const advice = 'Scan this code with the WireGuard app. It has the key, and is shown only now.'
  context.result('mycelium.vpn.add/1', { config }, () => asRaw([...renderQrCode(config), advice]))
}

export const enable: CommandAction<Enabling> = async (options, context) => {
  const { endpoint, subnet } = options
  context.hint('Waiting for a gateway, which may have to download WireGuard.')
  const server = await run('vpn.enable', { endpoint, subnet }, context)
  context.result('mycelium.vpn.enable/1', server, () => serverLines(server))
}
