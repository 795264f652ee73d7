import { type ClientInit, clientOf, EXIT_CONFLICT, type ResultOf } from '@mycelium/component'
import {
  acceptLosses,
  type AddCommand,
  addNodeOptions,
  commandAction,
  type CommandAction,
  plainCommands,
  repeated,
  yesOption,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import { LAN_COMMANDS, type Device, type Published } from './commands.ts'

type Commands = typeof LAN_COMMANDS

const FIRST_STEP = [
  'No addresses are reserved. Let your router assign them, or choose some outside its DHCP range:',
  '  mycelium lan range dhcp',
  '  mycelium lan range 192.168.1.240-249',
  "On rented servers, publish ports on the gateways' own addresses:",
  '  mycelium lan range own',
]
const PUBLIC_RANGE =
  'these addresses are public, so anyone on the Internet can reach their ports, past the ' +
  "gateways' firewalls. Each has its own MAC address, for which a hoster may block the server. " +
  'To publish ports on a rented server, run: mycelium lan range own'
const FORGETS_OWN =
  'runs an earlier release, which returns to DHCP when it changes published ports: update it'
const VM = ['<vm>', 'VM name'] as const
const PUBLISH = 'Give a VM one of them: mycelium lan publish VM -p 80:80'

/** Adds `mycelium lan`, which was released as `house`. */
export const addLan: AddCommand = (program, act) => {
  const lan = program
    .command('lan')
    .alias('house')
    .description('Publish VMs on the LAN under virtual IP addresses')
  const add = plainCommands(lan, act, LAN_COMMANDS)
  add('house.list', {
    isDefault: true,
    lines: ({ range, vms, devices = [], network, shared, routes, vpnAddress, vpnNote }, typed) =>
      [
        ...(range === undefined ? FIRST_STEP : [rangeLine(range)]),
        ...(range !== undefined && vms.length === 0 && !shared ? [PUBLISH] : vms.flatMap(linesOf)),
        ...devices.flatMap(deviceLines),
        ...sharedLines({ shared, routes }),
        ...(network ? networkLines(network) : []),
        ...(vpnAddress ? [`The VPN has ${vpnAddress}`] : []),
        ...(vpnNote ? [`  ${vpnNote}`] : []),
      ].map((line) => typed(line)),
  })
  addRange(lan, act)
  add('house.accept', {
    sentence: ({ addresses }) =>
      addresses.length > 0 ? `Accepted ${addresses.join(', ')}.` : 'No address has changed.',
  })
  add('house.publish', {
    arguments: { vm: VM },
    options: [
      new Option(
        '-p, --publish <ports>',
        'ports as in Docker (repeatable): 80, 8080:80, 53:53/udp, 127.0.0.1:5432:5432',
      )
        .argParser(repeated)
        .makeOptionMandatory(),
      ['--shared', 'use the virtual IP that VMs share instead of a dedicated one'],
    ],
    input: ({ vm, publish, shared }: { vm: string; publish: string[]; shared?: true }) => ({
      vm,
      ports: publish,
      isShared: shared,
    }),
    lines: (published, typed) => linesOf(published).map((line) => typed(line)),
  })
  add('house.unpublish', {
    arguments: { vm: VM },
    sentence: ({ vm }) => `${vm} has no published ports any more.`,
  })
}

const addRange: AddCommand = (lan, act) => {
  const command = lan
    .command('range')
    .description('Reserve a range of LAN addresses for VMs, or use DHCP')
    .argument('<addresses>', 'address range, such as 192.168.1.240-249, or dhcp, own or none')
    .addOption(yesOption('do not ask at a terminal about public addresses or the VPN'))
  addNodeOptions(command).action(commandAction(act, setRange))
}

const setRange: CommandAction<{ readonly yes?: boolean }> = async (options, context, args) => {
  const [range = ''] = args
  if (!(await acceptLosses(await risksOf(range, context), options, context))) return EXIT_CONFLICT
  const result = await clientOf(LAN_COMMANDS)('house.range', { range }, context)
  if (result.earlierNode) context.note(`warning: ${result.earlierNode} ${FORGETS_OWN}`)
  context.result('mycelium.house.range/1', result, () =>
    rangeLines(result).map((line) => context.typed(line)),
  )
}

/** Describes what a range exposes or ends. The daemon refuses a malformed range. */
async function risksOf(text: string, init: ClientInit): Promise<string[]> {
  if (text === 'own') {
    const { vpnAddress } = await clientOf(LAN_COMMANDS)('house.list', {}, init)
    return vpnAddress ? [`the VPN loses its address ${vpnAddress}, and stops working`] : []
  }
  const { formatRange, parseRange } = await import('../../core/plan.ts')
  const { isPublicAddress } = await import('../../core/links.ts')
  const range = parseRange(text)
  return 'problem' in range || !formatRange(range).split('-').some(isPublicAddress)
    ? []
    : [PUBLIC_RANGE]
}

function sharedLines({
  shared,
  routes = [],
}: Pick<ResultOf<Commands['house.list']>, 'shared' | 'routes'>): readonly string[] {
  if (shared === undefined) return []
  const { address = 'not known yet', holder, standbys = [], notes } = shared
  const named = routes.flatMap(({ vm, names, isPublic }) =>
    names.map((name) => `${name} leads to ${vm}, ${isPublic ? 'for everyone' : 'on the LAN only'}`),
  )
  const lines = [...holderLines({ holder, standbys }), ...notes, ...named]
  return [`The shared address is ${address}`, ...lines.map((line) => `  ${line}`)]
}

function deviceLines(device: Device): readonly string[] {
  const { vm, mac, address = 'no address from DHCP', notes } = device
  const lines = [...holderLines(device), ...notes]
  return [`${vm} is the device ${mac}, with ${address}`, ...lines.map((line) => `  ${line}`)]
}

function holderLines({ holder, standbys }: Pick<Published, 'holder' | 'standbys'>): string[] {
  const others = standbys.length === 1 ? 'another gateway' : `${standbys.length} other gateways`
  const successors = standbys.length === 0 ? 'no other gateway' : others
  return holder === undefined ? [] : [`through ${holder}; ${successors} can take over`]
}

function networkLines(
  network: NonNullable<ResultOf<Commands['house.list']>['network']>,
): readonly string[] {
  const { name, address = 'no address', holder, lack = `through ${holder}` } = network
  return [`The network itself has ${address} (${name})`, `  ${lack}`]
}

function rangeLines({ range, isHere }: ResultOf<Commands['house.range']>): readonly string[] {
  if (range === undefined) return ['No addresses are reserved any more.']
  if (range === 'own') {
    const warning = 'Where that address is public, anyone on the Internet can reach them.'
    return [rangeLine(range), warning, PUBLISH]
  }
  const lan = range === 'dhcp' ? 'with private addresses' : 'that contains this range'
  const warning = `This machine is not on a LAN ${lan}. At least one gateway must be.`
  return [rangeLine(range), ...(isHere ? [] : [warning]), PUBLISH]
}

function rangeLine(range: string): string {
  if (range === 'own') return 'Each gateway opens the ports of its VMs on its own address.'
  return range === 'dhcp'
    ? 'VMs get their addresses from the DHCP server of the LAN.'
    : `${range} is reserved for VMs.`
}

function linesOf(published: Published): readonly string[] {
  const { vm, ports, notes, urls, address, outgoing = [] } = published
  const reached = outgoing.map(
    (one) => `reaches ${one.address}:${one.port} from ${address ?? 'its own address'}`,
  )
  return [
    `${vm} publishes ${ports.join(', ') || 'no ports'}`,
    ...[...holderLines(published), ...reached, ...notes, ...urls].map((line) => `  ${line}`),
  ]
}
