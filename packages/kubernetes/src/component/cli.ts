import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { clientOf, KUBERNETES_DROP_IN_PATH, type OptionsOf } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  commandAction,
  integer,
  internalOf,
  plainCommands,
  printVerbatim,
  renderTable,
  serveUntilEnd,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { type Commands, KUBERNETES_COMMANDS, type Status } from './commands.ts'
import type { SandboxDeps } from './service-sandbox.ts'

interface Options {
  readonly name?: string
  readonly agent?: boolean
  readonly expose?: boolean
  readonly binaries?: string
  readonly erase?: boolean
}

const STATES = {
  disabled: 'Kubernetes is not enabled on this machine: mycelium kubernetes enable',
  starting:
    'Kubernetes is starting on this machine. To see its progress: mycelium kubernetes status',
  running: 'Kubernetes runs on this machine.',
  fenced: 'This machine is fenced: it runs no pods until it regains its lease.',
}

/** The commands that also change the sandbox of the node's unit. */
type Switch = 'kubernetes.enable' | 'kubernetes.disable'

/** Adds `mycelium kubernetes`, and the internal command of the supervisor process. */
export const addKubernetes: AddCommand = (program, act) => {
  const group = program
    .command('kubernetes')
    .description("Run a Kubernetes cluster on the network's machines")
  const addSwitch = <Name extends Switch>(
    name: Name,
    command: Command,
    inputOf: (options: Options) => OptionsOf<Commands[Name]>,
  ): void => {
    addNodeOptions(command.description(KUBERNETES_COMMANDS[name].summary)).action(
      commandAction(act, async (options: Options, context) => {
        const ask = () => clientOf(KUBERNETES_COMMANDS)(name, inputOf(options), context)
        const result = await askWithUnit(name, ask, context)
        context.result(`mycelium.${name}/1`, result, () => linesOf(result, context.typed))
      }),
    )
  }
  addSwitch(
    'kubernetes.enable',
    group
      .command('enable')
      .option('--name <name>', 'Kubernetes node name, instead of the host name')
      .option('--agent', 'run no control plane, even on a full node')
      .option('--expose', "let other computers reach this server's API on port 6443")
      .option(
        '--binaries <folder>',
        'run the upstream Kubernetes binaries in this directory instead of K3s',
      ),
    ({ name, agent, expose, binaries }) => ({
      name,
      isAgent: agent,
      isExposed: expose,
      binaries: binaries === undefined ? undefined : resolve(binaries),
    }),
  )
  const add = plainCommands(group, act, KUBERNETES_COMMANDS)
  add('kubernetes.admit', {
    arguments: { node: ['<node>', 'node name or ID, as shown by mycelium nodes'] },
    lines: linesOf,
  })
  add('kubernetes.status', { isDefault: true, lines: linesOf })
  addSwitch(
    'kubernetes.disable',
    group
      .command('disable')
      .option('--erase', 'on the last machine, also delete all cluster objects'),
    ({ erase }) => ({ isErasing: erase }),
  )
  printVerbatim(
    add('kubernetes.kubeconfig', {
      options: [['--server <url>', 'URL at which kubectl reaches this machine']],
      lines: ({ kubeconfig }) => kubeconfig.trimEnd().split('\n'),
    }),
  )
  addSupervisor(program, act)
}

/** Sends a command, and changes the sandbox of the node's unit. */
async function askWithUnit<Result>(
  name: Switch,
  ask: () => Promise<Result>,
  context: Omit<SandboxDeps, 'isRoot' | 'isLifted'>,
): Promise<Result> {
  const { enableOutsideSandbox, restoreSandbox } = await import('./service-sandbox.ts')
  const deps = {
    ...context,
    isRoot: process.geteuid?.() === 0,
    isLifted: existsSync(KUBERNETES_DROP_IN_PATH),
  }
  if (name === 'kubernetes.enable') return await enableOutsideSandbox(ask, deps)
  const result = await ask()
  await restoreSandbox(deps)
  return result
}

const addSupervisor: AddCommand = (program, act) => {
  internalOf(program)
    .command('kubernetes-warden')
    .requiredOption('--folder <path>')
    .requiredOption(
      '--until <ms>',
      'deadline, measured from boot',
      integer(1, Number.MAX_SAFE_INTEGER),
    )
    .action(
      commandAction(act, async (init: { readonly folder: string; readonly until: number }) => {
        const ended = serveUntilEnd({ isDetached: true })
        await (await import('./supervisor.ts')).runSupervisor(init, ended)
      }),
    )
}

function linesOf(status: Status, typed: (text: string) => string): string[] {
  const { state, troubles, machines, admissions, programs, logs } = status
  const rows = machines.map(({ name, role, address, node, isSelf, isReached }) => {
    return [
      name,
      role,
      address,
      isSelf ? 'this one' : isReached ? 'reachable' : 'unreachable',
      node,
    ]
  })
  const own = programs.map(({ name, isRunning }) => (isRunning ? name : `${name} (not running)`))
  return [
    typed(STATES[state]),
    ...troubles.map((trouble) => `trouble: ${trouble}`),
    ...(own.length > 0 ? [`programs: ${own.join(', ')}`, `logs: ${logs}`] : []),
    ...(rows.length > 0 ? renderTable(['NAME', 'ROLE', 'ADDRESS', 'LINK', 'NODE'], rows) : []),
    ...admissions.map(
      ({ node, until }) => `admitted until ${new Date(until).toISOString()}: ${node}`,
    ),
  ]
}
