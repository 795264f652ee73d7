import { EXIT_FAILED, UsageError } from '@mycelium/component'
import {
  type Act,
  type ActionContext,
  addNodeOptions,
  addRuleOptions,
  checkArgument,
  commandAction,
  type CommandAction,
  integer,
  repeated,
  rulesIn,
  yesOption,
} from '@mycelium/component/cli'
import type { PlacementRules } from '@mycelium/component/core'
import { vmName } from '@mycelium/lan'
import { VM_TTL_MS } from '@mycelium/lan/core'
import { type Command, Option } from 'commander'
import type * as z from 'zod'
import { type CommandOptions, type CommandResult, execute } from '../commands.ts'
import {
  DISK_MEBIBYTES_MAX,
  restartPolicy,
  SURVIVALS,
  UNPROTECTED_POLICIES,
  vmPorts,
} from '../../schemas/vm-schemas.ts'
import { DISK_BUSES, NETWORK_MODELS, SHUTDOWN_SECONDS } from '../../schemas/own-loader.ts'
import type { CloudOptions } from './cloud-options.ts'
import { warningLine } from './warning-line.ts'
import { maxDelayOption } from './max-delay-option.ts'
import { standbysOption } from './standbys-option.ts'

/** The pacing of `--best-effort`, which applies while the standbys fall behind. */
const BEST_EFFORT = { emergencyPause: false, outputCommit: 'best-effort' } as const

/** A gateway without root cannot listen on port 22. */
const SSH_PORT = { own: 2_222, guest: 22 }

type Input = CommandOptions<'vm.create'>
/** The options that have the name and the type of an input field. */
type InputOptions = Pick<Input, 'image' | 'cpus' | 'accelerator' | 'backups' | 'restart'> &
  Pick<Input, 'survive' | 'encrypt' | 'unprotected' | 'address' | 'network' | 'lanDevice'> &
  Pick<Input, 'diskBus' | 'tpm' | 'secureBoot' | 'cdrom'>

interface CreateOptions extends InputOptions, CloudOptions, PlacementRules {
  readonly memory: number
  readonly disk?: number
  readonly nic?: Input['networkModel']
  readonly shutdownTimeout?: number
  readonly yes?: true
  readonly ports?: string
  readonly ttl: number
  readonly mbit?: number
  readonly maxDelay?: number
  readonly bestEffort?: boolean
  readonly apartFrom?: string
}

/** Adds `mycelium vm create`. */
export function addCreate(vm: Command, act: Act): void {
  const create = vm
    .command('create')
    .description('Create a VM and start it on the nodes with the least load')
    .argument('<name>', 'VM name: 1 to 32 of a-z, 0-9 and -, starting with a letter')
    .requiredOption('--image <name>', 'image to boot; redis and postgres are built on demand')
    .option(
      '--memory <MiB>',
      'guest memory; its host needs 1.2 times as much, plus a buffer of up to 1 GiB',
      integer(64, 1_048_576),
      256,
    )
    .option(
      '--cpus <count>',
      'number of guest CPUs, at most as many as its hosts have',
      integer(1, 255),
      1,
    )
    .addOption(
      new Option(
        '--accelerator <name>',
        'QEMU accelerator; tcg is slower but the same on all machines',
      )
        .choices(['kvm', 'tcg'])
        .default(undefined, 'kvm if enough nodes support it'),
    )
    .addOption(standbysOption().default(1))
    .addOption(
      new Option(
        '--unprotected <policy>',
        'whether to release or hold output while no standby is in sync',
      )
        .choices(UNPROTECTED_POLICIES)
        .default('continue'),
    )
    .option(
      '--address <address>',
      'IP address, such as 10.77.0.2 (default: the next free one of a gateway)',
    )
    .option('--no-network', 'give the VM no network, only a console')
    .option('--lan-device', 'put the VM on the LAN by a second card, with multicast and IPv6')
    .option(
      '--ports <list>',
      'ports that a gateway without root forwards to the VM, such as 6379,8080:80',
    )
    .option('--mbit <count>', 'limit outgoing traffic, in Mbit/s', integer(1, 100_000))
    .addOption(maxDelayOption())
    .option('--best-effort', 'never pause the VM; clients may see output that a failover undoes')
  addFailureOptions(addRuleOptions(create))
  addOwnLoaderOptions(create)
  create.addOption(yesOption('do not ask at a terminal'))
  addNodeOptions(create).action(commandAction(act, runCreate))
}

const runCreate: CommandAction<CreateOptions> = async (options, context, [name = ''], command) => {
  const input = inputOf(checkArgument(name, vmName), options)
  const { readCloudOptions } = await import('./cloud-options.ts')
  const { acceptCosts, createVm, describeNewVm } = await import('./new-vm.ts')
  const cloud = await readCloudOptions(options)
  const wanted = {
    ...(options.sshKey && input.network && { ports: [SSH_PORT] }),
    ...input,
    ...cloud,
  }
  const isModeChosen = command.getOptionValueSource('survive') !== 'default'
  if (!(await acceptCosts(wanted, { ...options, isModeChosen }, context))) return EXIT_FAILED
  const made = await createVm(wanted, context)
  for (const warning of made.warnings ?? []) context.note(warningLine(warning))
  await noteSharing(made, input.apartFrom ?? [], context)
  const lines = context.isForPeople ? await describeNewVm(wanted, context) : []
  context.result('mycelium.vm.create/1', { vm: made }, () => lines)
}

function addOwnLoaderOptions(create: Command): void {
  const lacking = 'for a system without virtio drivers'
  create
    .option('--cloud-init <file>', 'user data for a cloud image')
    .option('--ssh-key <key>', 'public key, or its file, for a cloud image (repeatable)', repeated)
    .addOption(new Option('--disk-bus <bus>', `sata is ${lacking}`).choices(DISK_BUSES))
    .addOption(new Option('--nic <model>', `e1000 is ${lacking}`).choices(NETWORK_MODELS))
    .option('--tpm', 'give a VM with UEFI a TPM 2.0; its hosts need swtpm')
    .option('--secure-boot', "let a VM with UEFI boot only what Microsoft's keys allow")
    .option('--cdrom <image>', 'put an ISO into a second CD drive, such as one with drivers')
    .option(
      '--shutdown-timeout <seconds>',
      `time for a system with its own loader to shut down (default: ${SHUTDOWN_SECONDS.usual})`,
      integer(1, SHUTDOWN_SECONDS.max),
    )
}

function addFailureOptions(create: Command): void {
  create
    .addOption(
      new Option('--restart <policy>', "when to restart the VM's program after it exits")
        .choices(restartPolicy.options)
        .default('no'),
    )
    .option(
      '--apart-from <vms>',
      'comma-separated VMs whose machines to avoid, if there are enough others',
    )
    .option(
      '--ttl <ms>',
      'lease duration: how long a hung host process counts as alive',
      integer(500, 60_000),
      VM_TTL_MS,
    )
    .addOption(
      new Option(
        '--survive <what>',
        'what survives a host failure; disk reboots the VM from its flushed data',
      )
        .choices(SURVIVALS)
        .default('memory'),
    )
    .option(
      '--disk <MiB>',
      'disk size (default: as in the image; 16384 for an ISO)',
      integer(1, DISK_MEBIBYTES_MAX),
    )
    .option(
      '--encrypt',
      'with --survive disk: encrypt the disk, so that replicas hold only ciphertext',
    )
}

function inputOf(name: string, given: CreateOptions): Input {
  const { survive, disk, encrypt, diskBus, nic, shutdownTimeout, maxDelay } = given
  const { image, memory, cpus, accelerator, backups, unprotected, restart } = given
  const { address, network, ports, ttl, mbit, bestEffort = false, apartFrom = '' } = given
  return {
    ...{ name, image, memoryMebibytes: memory, cpus, backups, unprotected, ttlMs: ttl, network },
    restart,
    rules: rulesIn(given),
    ...(survive !== 'memory' && { survive }),
    ...(disk !== undefined && { diskMebibytes: disk }),
    ...(diskBus && { diskBus }),
    ...(nic && { networkModel: nic }),
    ...(shutdownTimeout && { shutdownSeconds: shutdownTimeout }),
    ...(encrypt && { encrypt }),
    ...(given.tpm && { tpm: true }),
    ...(given.secureBoot && { secureBoot: true }),
    ...(given.cdrom !== undefined && { cdrom: given.cdrom }),
    ...(given.lanDevice && { lanDevice: true }),
    ...(accelerator && { accelerator }),
    ...(address !== undefined && { address }),
    ...(ports !== undefined && { ports: parsePorts(ports) }),
    ...(mbit !== undefined && { sendMbitMax: mbit }),
    ...(maxDelay && { maxDelayMs: maxDelay }),
    ...(bestEffort && { pacing: BEST_EFFORT }),
    apartFrom:
      apartFrom === '' ? [] : apartFrom.split(',').map((one) => checkArgument(one.trim(), vmName)),
  }
}

/**
 * Parses `--ports`.
 * @throws {UsageError} the list is invalid
 */
function parsePorts(list: string): z.output<typeof vmPorts> {
  const ports = list.split(',').map((text) => {
    const [, own, guest = own] = /^\s*(\d{1,5})(?::(\d{1,5}))?\s*$/.exec(text) ?? []
    if (own !== undefined) return { own: Number(own), guest: Number(guest) }
    throw new UsageError(`--ports must be as 6379,8080:80, got ${text || 'nothing'}`)
  })
  const { data, error } = vmPorts.safeParse(ports)
  if (data !== undefined) return data
  throw new UsageError(`--ports ${list}: ${error.issues[0]?.message}`)
}

/** Prints a note if the VM shares machines with a VM named in `--apart-from`. */
async function noteSharing(
  { name, hosts }: CommandResult<'vm.create'>['vm'],
  apartFrom: readonly string[],
  { paths, signal, note }: ActionContext,
): Promise<void> {
  if (apartFrom.length === 0) return
  const { vms } = await execute('vm.list', {}, { paths, signal })
  const near = vms.filter((vm) => {
    return apartFrom.includes(vm.name) && vm.hosts.some((host) => hosts.includes(host))
  })
  if (near.length === 0) return
  note(`${name} shares machines with ${near.map((vm) => vm.name).join(', ')}: there are too few`)
}
