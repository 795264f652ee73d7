import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import {
  clientOf,
  EXIT_OK,
  KUBERNETES_DROP_IN_PATH,
  type OptionsOf,
  type ResultOf,
} from '@mycelium/component'
import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  integer,
  internalOf,
  type NodeOptions,
  pathsOf,
  renderTable,
  serveUntilEnd,
  printVerbatim,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { type Commands, KUBERNETES_COMMANDS, type Status } from './commands.ts'
import type { SandboxDeps } from './service-sandbox.ts'

interface Options extends NodeOptions {
  readonly name?: string
  readonly agent?: boolean
  readonly expose?: boolean
  readonly binaries?: string
  readonly erase?: boolean
  readonly server?: string
}

const STATES = {
  disabled: 'Kubernetes is not enabled on this machine: mycelium kubernetes enable',
  starting:
    'Kubernetes is starting on this machine. To see its progress: mycelium kubernetes status',
  running: 'Kubernetes runs on this machine.',
  fenced: 'This machine is fenced: it runs no pods until it regains its lease.',
}

const DESCRIPTIONS: Readonly<Record<keyof Commands, string>> = {
  'kubernetes.enable': "Add this machine to the network's Kubernetes cluster",
  'kubernetes.admit': 'Allow a node that is not a full node to join as an agent within a day',
  'kubernetes.status': 'Show Kubernetes status here and which other machines run it',
  'kubernetes.disable': "Stop this machine's pods and remove it from the cluster",
  'kubernetes.kubeconfig': 'Print a kubeconfig for a cluster administrator',
}

/** Adds `mycelium kubernetes`, and the internal command of the supervisor process. */
export const addKubernetes: AddCommand = (program, act) => {
  const group = program
    .command('kubernetes')
    .description("Run a Kubernetes cluster on the network's machines")
  const add = <Name extends keyof Commands>(
    name: Name,
    command: Command,
    inputOf: (options: Options, words: readonly string[]) => OptionsOf<Commands[Name]>,
    lines: (result: ResultOf<Commands[Name]>, typed: (text: string) => string) => readonly string[],
  ): void => {
    addNodeOptions(command.description(DESCRIPTIONS[name])).action(
      act(async (options: Options, context) => {
        const init = { paths: pathsOf(options), signal: context.signal }
        const ask = () => clientOf(KUBERNETES_COMMANDS)(name, inputOf(options, command.args), init)
        const result = await askWithUnit(name, ask, { ...context, ...init })
        context.result(`mycelium.${name}/1`, result, () => lines(result, context.typed))
        return EXIT_OK
      }),
    )
  }
  add(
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
    linesOf,
  )
  add(
    'kubernetes.admit',
    group.command('admit').argument('<node>', 'node name or ID, as shown by mycelium nodes'),
    (_, [node = '']) => ({ node }),
    linesOf,
  )
  add('kubernetes.status', addDefaultCommand(group, 'status'), () => ({}), linesOf)
  add(
    'kubernetes.disable',
    group
      .command('disable')
      .option('--erase', 'on the last machine, also delete all cluster objects'),
    ({ erase }) => ({ isErasing: erase }),
    linesOf,
  )
  add(
    'kubernetes.kubeconfig',
    printVerbatim(group.command('kubeconfig')).option(
      '--server <url>',
      'URL at which kubectl reaches this machine',
    ),
    ({ server }) => ({ server }),
    ({ kubeconfig }) => kubeconfig.trimEnd().split('\n'),
  )
  addSupervisor(program, act)
}

/** Sends a command. `enable` and `disable` also change the sandbox of the node's unit. */
async function askWithUnit<Result>(
  name: keyof Commands,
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
  if (name === 'kubernetes.disable') await restoreSandbox(deps)
  return result
}

const addSupervisor: AddCommand = (program, act) => {
  internalOf(program)
    .command('kubernetes-warden')
    .exitOverride()
    .requiredOption('--folder <path>')
    .requiredOption(
      '--until <ms>',
      'deadline, measured from boot',
      integer(1, Number.MAX_SAFE_INTEGER),
    )
    .action(
      act(async (init: { readonly folder: string; readonly until: number }) => {
        const ended = serveUntilEnd({ isDetached: true })
        await (await import('./supervisor.ts')).runSupervisor(init, ended)
        return EXIT_OK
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
