/** The options that answer the questions of a first start. */
import { yesOption } from '@mycelium/component/cli'
import { type Command, Option } from 'commander'

/** Adds the answers to the offers that change the machine, which `join` has too. */
export function addMachineAnswers(command: Command): void {
  addAnswers(command, 'systemd', 'run the node as a systemd service, and return once it is ready')
  addAnswers(command, 'open-ports', "open the node's ports if ufw or firewalld is active")
  command.addOption(yesOption('give each open question its default answer').conflicts('dev'))
}

/** Adds `--NAME` and `--no-NAME`. */
export function addAnswers(command: Command, name: string, description: string): void {
  addSetupOption(command, `--${name}`, description)
  addSetupOption(command, `--no-${name}`, `decline --${name} without being asked`)
}

/** Adds an option that a dev network refuses. */
export function addSetupOption(command: Command, flags: string, description: string): void {
  command.addOption(new Option(flags, description).conflicts('dev'))
}
