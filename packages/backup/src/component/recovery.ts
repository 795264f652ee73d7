/** The daemon's part of `recover`: it drops what was on the lost machines, and restores it. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readStateFile } from '@mycelium/component'
import { PROJECTS_PREFIX } from '@mycelium/compose/component'
import { VOLUMES_PREFIX } from '@mycelium/storage/component'
import { ADDRESSES_PREFIX, VMS_PREFIX } from '@mycelium/vms'
import * as z from 'zod'
import { access } from './access.ts'
import { RECOVERY_FILE } from './constants.ts'
import type { Context, Job } from './context.ts'
import { create } from './create.ts'
import { newTarget } from './handlers/target.ts'
import { hasDisk, keyOf, nameOf, parseManifest } from './manifest.ts'
import { restoreBackup } from './restore.ts'
import { restoreImage } from './run/images.ts'
import { failureOf, type Run, withRepository, withRunLock } from './run/run.ts'
import type { Target } from './store.ts'
import { listSubjects } from './subjects.ts'

const handover = z.object({
  access,
  /** The id of the backup of the network's state. */
  networkId: z.string(),
  /** What the network had, each with the id of its newest backup if there is one. */
  pending: z.array(z.object({ key: z.string(), id: z.string().optional() })),
})

/** What `recover` leaves for the daemon, in {@link RECOVERY_FILE}. */
export type Handover = z.output<typeof handover>

/** Takes up the file that `recover` has left, if there is one. Every step can be repeated. */
export async function beginRecovery(context: Context, job: Job): Promise<void> {
  const { folder, store, primary, call, logger } = context
  const path = join(folder, RECOVERY_FILE)
  const bytes = await readStateFile(path)
  if (bytes === undefined) return
  const { access: opened, ...recovery } = handover.parse(JSON.parse(Buffer.from(bytes).toString()))
  // These records name copies on the lost machines, and would pass for data that exists.
  const prefixes = [PROJECTS_PREFIX, VMS_PREFIX, ADDRESSES_PREFIX, VOLUMES_PREFIX]
  const mutations = prefixes.map((prefix) => ({ type: 'delete', range: { prefix } }) as const)
  await primary.state.transact({ compare: [], success: mutations }, job)
  for (const { node, isSelf } of context.members())
    if (!isSelf) await call('revoke', { node, reason: 'removed' }, job)
  const paused = (now?: Target): Target => ({
    ...newTarget(context, opened, now),
    isPaused: true,
    recovery,
  })
  await store.replaceTarget(paused, job)
  await rm(path)
  logger.log('warn', 'recovery from backups has begun', { count: recovery.pending.length })
}

/** Tries once to restore each thing that is still missing, and records why it cannot. */
export async function continueRecovery(context: Context, job: Job): Promise<void> {
  const { store, logger } = context
  await withRunLock(context, job, (target, held) =>
    withRepository(context, target, held, async (run) => {
      for (const { key, id } of target.recovery?.pending ?? []) {
        const problem = await recover(run, { key, id }).then(
          () => undefined,
          (error: unknown) => failureOf(context, error).message,
        )
        run.signal.throwIfAborted()
        logger.log(problem ? 'warn' : 'info', problem ? 'not recovered yet' : 'recovered', {
          name: key,
          problem,
        })
        await store.changeTarget(({ recovery }) => {
          const pending = (recovery?.pending ?? []).flatMap((one) => {
            return one.key !== key ? one : problem === undefined ? [] : { ...one, problem }
          })
          return { recovery: recovery && pending.length > 0 ? { ...recovery, pending } : undefined }
        }, run)
      }
    }),
  )
}

async function recover(run: Run, { key, id }: Handover['pending'][number]): Promise<void> {
  const { context, target, worker } = run
  if ((await listSubjects(context, run)).some((one) => keyOf(one) === key)) return
  if (id !== undefined) {
    const { notes } = await restoreBackup(run, { id, name: key }, run)
    for (const note of notes)
      context.logger.log('warn', 'recovered with a note', { name: key, note })
    return
  }
  const { manifest } = await worker.ask('describe', { id: target.recovery!.networkId })
  const subject = parseManifest('network', manifest).subjects.find((one) => keyOf(one) === key)
  if (subject === undefined || subject.kind === 'volume' || hasDisk(subject)) return
  await restoreImage(run, subject.vm, { ...run, isVerified: false })
  await create(
    context,
    { subject, name: nameOf(subject), role: 'original', content: undefined },
    run,
  )
}
