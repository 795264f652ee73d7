import { EXIT_NOT_READY, EXIT_OK, type NodeStatus } from '@mycelium/component'
import {
  type AddCommand,
  addPlaceOptions,
  type CommandContext,
  confirm,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'

/** Adds `mycelium doctor`. */
export const addDoctor: AddCommand = (program, act) => {
  const command = program
    .command('doctor')
    .description('Check whether this machine can host VMs')
    .option('--report [file]', 'measure for up to three minutes, and write a file to share')
    .option('--download', 'download a kernel for the test guest without asking')
  addPlaceOptions(command).action(
    act((options: DoctorCommandOptions, context) =>
      (options.report === undefined ? runDoctor : runReport)(options, context),
    ),
  )
}

interface DoctorCommandOptions extends NodeOptions {
  readonly report?: string | true
  readonly download?: true
}

/** Allows a download with `--download`, or if the user agrees at a terminal. */
const permissionOf =
  ({ download }: DoctorCommandOptions, context: CommandContext) =>
  async (what: string): Promise<boolean> =>
    download ??
    (context.isLive &&
      process.stdin.isTTY === true &&
      (await confirm(`Download ${what}?`, context)))

async function runReport(
  { report: file, ...options }: DoctorCommandOptions,
  context: CommandContext,
): Promise<number> {
  const startedAt = performance.now()
  const { writeReport } = await import('../report/write-report.ts')
  const node = await statusOf(options, context.signal)
  const mayDownload = permissionOf(options, context)
  return await writeReport(
    { options, node, startedAt, mayDownload },
    context,
    file === true ? undefined : file,
  )
}

/** With `-o json` the result is `{schema, ok, checks: [{name, status, detail, fix?}]}`. */
async function runDoctor(options: DoctorCommandOptions, context: CommandContext): Promise<number> {
  const { signal, progress, result } = context
  const { doctor, renderReport } = await import('../doctor.ts')
  const node = await statusOf(options, signal)
  const { portChecks } = await import('../port-checks.ts')
  const [machine, ports] = await Promise.all([
    doctor({ signal, node, onProgress: progress, mayDownload: permissionOf(options, context) }),
    node ? portChecks(pathsOf(options), signal) : [],
  ])
  const report = { ...machine, checks: [...machine.checks, ...ports] }
  result('mycelium.doctor/1', report, () => renderReport(report))
  return report.ok ? EXIT_OK : EXIT_NOT_READY
}

async function statusOf(
  options: NodeOptions,
  signal: AbortSignal,
): Promise<NodeStatus | undefined> {
  const { carryOut } = await import('../node-client.ts')
  try {
    return await carryOut('status', {}, { paths: pathsOf(options), signal })
  } catch {
    return undefined // the report then says that no clock was compared
  }
}
