/** Tests backups by using them: a project must get healthy, a VM must boot, a volume must read. */
import { codeOf, NotReadyError } from '@mycelium/component'
import { pause } from '@mycelium/interface/system'
import { NETWORK_KEY } from '../constants.ts'
import { create } from '../create.ts'
import { recordDamage } from '../damage.ts'
import { parseManifest } from '../manifest.ts'
import { reportProgress } from '../progress.ts'
import { contentOf } from '../restore.ts'
import type { Item } from '../store.ts'
import { restoreImages } from './images.ts'
import { failureOf, type Run } from './run.ts'
import { beginTestCopy, tryRemoveTestCopies } from './test-copies.ts'

/** How long a VM may take to boot, and how long it must then keep running. */
const BOOT_MS_MAX = 600_000
const QUIET_MS = 10_000
/** How long a system with its own loader may take to ask for a login. Not all of them do. */
const LOGIN_MS_MAX = 180_000
/** A prompt has no line ending yet, but the banner before it names the serial port. */
const LOGIN = /login:|\w ttyS0\s*$|\(ttyu0\)/
/** What Linux, UEFI, GRUB and an initramfs print when they give up. */
const CRASH =
  /Kernel panic|No bootable|UEFI Interactive Shell|Entering rescue mode|Dropping to a shell/
const POLL_INTERVAL_MS = 500
/** The conditions of a service that pass. `waiting` is for a share, which a copy cannot reach. */
const PASSING = ['running', 'healthy', 'stopped', 'done', 'waiting']

/** The test could not begin, as when no machine has room for the copy. */
class SkippedError extends NotReadyError {}

/** Tests the newest backup of each of these, and records the outcomes. */
export async function testAll(run: Run, items: readonly Item[]): Promise<void> {
  const { context, target } = run
  const { store, clock, logger } = context
  for (const { key, saved, testFailure: last } of items) {
    if (saved === undefined) continue
    const fields = await test(run, key, saved.id).then(
      (summary) => ({
        tested: { id: saved.id, time: Math.floor(clock.unixMs()), summary },
        testFailure: undefined,
      }),
      async (error: unknown) => {
        await recordDamage(context, error, run)
        const isSkipped = error instanceof SkippedError
        const count = last ? (last.count ?? 1) + 1 : 1
        return { testFailure: { ...failureOf(context, error), isSkipped, count } }
      },
    )
    await tryRemoveTestCopies(context, target, { signal: context.stopped })
    run.signal.throwIfAborted()
    await store.changeItem(target, key, fields, run)
    if (fields.testFailure)
      logger.log('error', 'restore test failed', { name: key, error: fields.testFailure.message })
  }
}

/** Returns a summary of a test that has passed. */
async function test(run: Run, key: string, id: string): Promise<string> {
  const { context, worker } = run
  const { sizeBytes, manifest } = await worker.ask('describe', { id })
  const subject = key === NETWORK_KEY ? undefined : parseManifest('subject', manifest)
  if (subject === undefined || subject.kind === 'volume') {
    await worker.transfer(
      'verify',
      { id },
      { onProgress: reportProgress(context, run, `reading ${key}`) },
    )
    return 'all data matches its hashes'
  }
  await restoreImages(run, subject.vm, { ...run, isVerified: true })
  let name: string
  const content = contentOf(run, { id, name: key, sizeBytes }, run)
  try {
    name = await beginTestCopy(context, { target: run.target, key }, run)
    await create(context, { subject, name, role: 'test', content }, run)
  } catch (cause) {
    const isOfBackup = codeOf(cause).startsWith('ERR_BACKUP_')
    throw isOfBackup ? cause : new SkippedError(failureOf(context, cause).message, { cause })
  }
  run.onProgress(`booting the copy of ${key}`)
  return await (subject.kind === 'project' ? testProject(run, name) : testVm(run, name))
}

async function testProject({ context, signal }: Run, name: string): Promise<string> {
  const { state, services } = await context.projectDisks.settle(name, { signal })
  const failing = services.filter(({ condition }) => !PASSING.includes(condition))
  if (failing.length > 0)
    throw new NotReadyError(failing.map((one) => `${one.name} is ${one.condition}`).join(', '))
  if (services.length === 0) throw new NotReadyError(`its copy has no services, and is ${state}`)
  const byCondition = Map.groupBy(services, ({ condition }) => condition)
  return [...byCondition].map(([condition, { length }]) => `${length} ${condition}`).join(', ')
}

async function testVm({ context, signal }: Run, name: string): Promise<string> {
  const { call, clock } = context
  let runsSince: number | undefined
  for (const until = clock.now() + BOOT_MS_MAX; ; await pause(POLL_INTERVAL_MS, signal, clock)) {
    signal.throwIfAborted()
    const { state, message, firmware } = (await call('vm.show', { name }, { signal })).vm
    const { lines } =
      state === 'running' ? await call('vm.console', { name }, { signal }) : { lines: [] }
    const panic = lines.find((line) => CRASH.test(line))
    if (panic) throw new NotReadyError(`its copy has crashed: ${panic.trim()}`)
    const isRunning = firmware ? state === 'running' : lines.length > 0
    runsSince = isRunning ? (runsSince ?? clock.now()) : undefined
    const ranMs = runsSince === undefined ? 0 : clock.now() - runsSince
    // Firmware prints too, so its lines prove nothing.
    const hasBooted = !firmware || lines.some((line) => LOGIN.test(line))
    if (hasBooted && ranMs >= QUIET_MS) return 'it boots'
    if (ranMs >= LOGIN_MS_MAX)
      return 'restored, but not seen to boot: no login on its serial console'
    if (state === 'stopped' || clock.now() >= until)
      throw new NotReadyError(`its copy does not run: ${message}`)
  }
}
