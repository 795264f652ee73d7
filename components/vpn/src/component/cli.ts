import {
  type AddCommand,
  addNodeOptions,
  lazyActions,
  plainCommands,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { SUBNET_DEFAULT } from '../constants.ts'
import { VPN_COMMANDS } from './commands.ts'

const PERSON = ['<person>', 'name of the person'] as const
const DEVICE = ['<device>', 'name of the device'] as const

/** Adds `mycelium vpn`. */
export const addVpn: AddCommand = (program, act) => {
  const group = program.command('vpn').description('Reach projects from outside with WireGuard')
  const load = () => import('./cli-actions.ts')
  const add = (verb: 'enable' | 'add'): Command =>
    addNodeOptions(group.command(verb))
      .description(VPN_COMMANDS[`vpn.${verb}`].summary)
      .action(lazyActions(act, load)(verb))
  const addPlain = plainCommands(group, act, VPN_COMMANDS)
  addPlain('vpn.list', { isDefault: true, loadLines: async () => (await load()).listLines })
  add('enable')
    .requiredOption('--endpoint <host[:port]>', 'public name or address of your router or edge')
    .option('--subnet <cidr>', `private /24 for the devices (default: ${SUBNET_DEFAULT})`)
  addPlain('vpn.disable', {
    sentence: () => 'The VPN is disabled. Remove the port forwarding from your router.',
  }).option('--remove-devices', 'also if there are devices, which must be added again')
  add('add')
    .argument(...PERSON)
    .argument(...DEVICE)
    .option('--file <path>', 'write a new file instead of showing a QR code')
  addPlain('vpn.remove', {
    arguments: { person: PERSON, device: DEVICE },
    sentence: (_, { person, device }) => `The device ${device} of ${person} is removed.`,
  })
}
