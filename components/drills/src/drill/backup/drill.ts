import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { BackupOverview } from '@mycelium/backup/component'
import type { DrillNode } from '../drill-node.ts'
import type { FailoverDeps } from '../failover.ts'
import { DrillLan } from '../project/lan.ts'
import { DrillFailedError } from '../until.ts'
import { type Content, createProject, createVolume } from './contents.ts'
import type { BackupReport } from './report.ts'

/** The time allowed for a backup, and for a recovery, which first waits a minute for leases. */
const RUN_MS_MAX = 600_000

export interface BackupDrillInit {
  /** Whether a Compose project is lost too, besides a volume. It needs QEMU. */
  readonly project?: boolean
  readonly slack: number
}

type Deps = Pick<FailoverDeps, 'folder' | 'signal' | 'note'>

/**
 * Backs up a network of two machines, deletes their data directories, recovers it and compares.
 * A violated guarantee goes into the report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillBackup(init: BackupDrillInit, deps: Deps): Promise<BackupReport> {
  const { folder, note } = deps
  await using lan = await DrillLan.form(deps, init.slack)
  const [one, other] = lan.nodes
  const sentBytes: number[] = []
  try {
    const contents = [
      await createVolume(one),
      ...(init.project ? [await createProject(lan, deps)] : []),
    ]
    for (const content of contents) await content.write(one, 16)
    note(`written: ${contents.map(({ what }) => what).join(' and ')}`)
    const target = join(folder, 'backups')
    await mkdir(target)
    const { passphrase } = JSON.parse(await one.type(['backup', 'to', target, '-o', 'json'])) as {
      passphrase: string
    }
    sentBytes.push(sentBy(await untilWell(lan, other, 'the first backup')))
    note('the first backup is made')
    for (const content of contents) await content.write(other, 1)
    await other.type(['backup', 'run'])
    sentBytes.push(sentBy(await untilWell(lan, other, 'the second backup')))
    const before = await readAll(contents, one)
    note('the other machine has backed up further writes')
    for (const node of lan.nodes) await node.loseEverything()
    note('both machines are lost, with their data directories')
    const startedAt = performance.now()
    await recover(lan, { target, passphrase })
    const recoveryMs = Math.round(performance.now() - startedAt)
    note('a new machine has recovered the network, and another has joined it')
    const after = await readAll(contents, other)
    for (const [at, { what }] of contents.entries())
      if (after[at] !== before[at])
        throw new DrillFailedError(`${what} had ${before[at]}, and has ${after[at]}`)
    for (const node of lan.nodes) await node.stopDaemon()
    return { ok: true, sentBytes, recoveryMs }
  } catch (error) {
    if (!(error instanceof DrillFailedError)) throw error
    return { ok: false, problem: error.message, sentBytes }
  }
}

async function recover(
  lan: DrillLan,
  { target, passphrase }: { readonly target: string; readonly passphrase: string },
): Promise<void> {
  const [one, other] = lan.nodes
  await one.type(['recover', target, '--passphrase-file', '-'], passphrase)
  one.up()
  const isRecovered = async (): Promise<string | undefined> => {
    const { problems } = await one.command('backup.show', {})
    return problems.some(({ name }) => name === 'backup-paused')
      ? undefined
      : (problems[0]?.message ?? 'it has not begun')
  }
  await lan.formation.wait(() => isRecovered().catch(String), 'the recovery', RUN_MS_MAX)
  await other.join((await one.command('token.create', {})).token)
  other.up()
  const hasReplicas = async (): Promise<string | undefined> =>
    (await other.command('volume.list', {})).volumes.find(({ state }) => state !== 'healthy')
      ?.message
  await lan.formation.wait(() => hasReplicas().catch(String), 'the second replica', RUN_MS_MAX)
}

/** Waits until everything is saved and no run is under way. */
async function untilWell(
  { formation }: DrillLan,
  node: DrillNode,
  what: string,
): Promise<BackupOverview> {
  const check = async (): Promise<string | undefined> => {
    const { problems, activity, items } = await node.command('backup.show', {})
    const failed = problems.find(({ name }) => name === 'backup-failed')
    if (failed) throw new DrillFailedError(failed.message)
    return activity ?? items.find(({ saved }) => saved === undefined)?.name
  }
  await formation.wait(check, what, RUN_MS_MAX)
  return await node.command('backup.show', {})
}

const sentBy = ({ items }: BackupOverview): number =>
  items.reduce((sum, { saved }) => sum + (saved?.sentBytes ?? 0), 0)

async function readAll(contents: readonly Content[], node: DrillNode): Promise<string[]> {
  const found: string[] = []
  for (const content of contents) found.push(await content.read(node))
  return found
}
