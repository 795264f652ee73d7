import { EXIT_OK } from '@mycelium/component'
import { type AddCommand, addDefaultCommand, addNodeOptions } from '@mycelium/component/cli'
import type { Command } from 'commander'
import { SUBNET_DEFAULT } from '../constants.ts'
import type { ACTIONS } from './cli-actions.ts'
import { VPN_COMMANDS } from './commands.ts'

/** Adds `mycelium vpn`. */
export const addVpn: AddCommand = (program, act) => {
  const group = program.command('vpn').description('Reach projects from outside with WireGuard')
  const add = (verb: keyof typeof ACTIONS): Command => {
    const command = verb === 'list' ? addDefaultCommand(group, verb) : group.command(verb)
    return addNodeOptions(command.description(VPN_COMMANDS[`vpn.${verb}`].summary)).action(
      act(async (options: object, context) => {
        const { ACTIONS } = await import('./cli-actions.ts')
        const [person, device] = command.args
        // SAFETY: each command declares the options that its action reads.
        const [value, lines] = await ACTIONS[verb]({ person, device, ...options } as never, context)
        context.result(`mycelium.vpn.${verb}/1`, value, () => lines)
        return EXIT_OK
      }),
    )
  }
  const ofDevice = (command: Command): Command =>
    command.argument('<person>', 'name of the person').argument('<device>', 'name of the device')
  add('list')
  add('enable')
    .requiredOption('--endpoint <host[:port]>', 'public name or address of your router')
    .option('--subnet <cidr>', `private /24 for the devices (default: ${SUBNET_DEFAULT})`)
  add('disable').option('--remove-devices', 'also if there are devices, which must be added again')
  ofDevice(add('add')).option('--file <path>', 'write a new file instead of showing a QR code')
  ofDevice(add('remove'))
}
