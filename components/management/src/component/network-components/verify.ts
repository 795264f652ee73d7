/** Gets the files of a component, and checks them and both approvals before each load. */
import { join } from 'node:path'
import { codeOf, ConflictError, explainError, NotReadyError } from '@mycelium/component'
import { type ArchiveHead, checkSignatures, verifyFolder } from '@mycelium/component/signed'
import { messageOf, withoutRemedy } from '@mycelium/interface/errors'
import { retry } from '@mycelium/interface/system'
import { missingApproval } from '../approval.ts'
import { ENTRY_FILE } from './constants.ts'
import type { Context } from './context.ts'
import type { Addition } from './store.ts'

/** How long a node waits for news: that a member has the archive, or the latest decisions. */
const NEWS_MS_MAX = 15_000
const RETRY_MS = 250

/** Returns the path of the module to import. Rejects with the reason why it must not be. */
export async function verifiedModule(context: Context, addition: Addition): Promise<string> {
  const { archives, program, trust } = context
  const { name, id } = addition
  const subject = { kind: 'component', name, id } as const
  const checkApproval = (): void => {
    const missing = missingApproval(context, subject)
    if (missing === undefined) return
    throw trust.approvalOf?.(subject) === 'unknown'
      ? new NotReadyError(missing)
      : new ConflictError(missing)
  }
  await patiently(context, checkApproval)
  const head = await wholeCopy(context, addition)
  if (head.manifest.kind !== 'component' || head.manifest.name !== name)
    throw new ConflictError(`its file is the ${head.manifest.kind} ${head.manifest.name}`)
  checkSignatures(head, await program.trusted())
  // A fetch takes time, in which a new node may have learned of the policy.
  await patiently(context, checkApproval)
  return join(archives.folderOf(id), ENTRY_FILE)
}

/** Fetches an archive from a member, without loading it. */
export async function fetchCopy(context: Context, { id }: Addition): Promise<void> {
  await patiently(context, () => context.archives.fetch(id, { signal: context.stopped }))
}

/** Verifies this node's copy. One that is damaged is removed, and a missing one is fetched. */
async function wholeCopy(context: Context, addition: Addition): Promise<ArchiveHead> {
  const { archives, audit, logger } = context
  const { name, id } = addition
  const verify = async (): Promise<ArchiveHead> => {
    const head = await verifyFolder(archives.folderOf(id))
    if (head.id !== id) throw new ConflictError('its manifest has changed')
    return head
  }
  let problem = 'it cannot be fetched'
  if (archives.ids.includes(id)) {
    try {
      return await verify()
    } catch (error) {
      // A process that lacks resources has learned nothing about the files.
      if (['EMFILE', 'ENFILE', 'ENOMEM'].includes(codeOf(error))) throw error
      const reason = messageOf(error)
      audit.append({ event: 'component:damaged', reason, detail: { name, id } })
      logger.log('warn', 'a damaged component is removed', { name, reason })
      await archives.remove(id)
      problem = `this node's copy was damaged (${reason}), and no other can be fetched`
    }
  }
  await fetchCopy(context, addition).catch((cause: unknown) => {
    const why = explainError(cause)
    const { remedy = 'run mycelium component add FILE again' } = why
    throw new NotReadyError(`${problem}: ${withoutRemedy(why)}`, { cause, remedy })
  })
  return await verify()
}

/** Repeats an attempt for a short time while it fails with `ERR_NODE_NOT_READY`. */
async function patiently({ clock, stopped }: Context, attempt: () => unknown): Promise<void> {
  const isTransient = (error: unknown): boolean => codeOf(error) === NotReadyError.kind.code
  await retry(
    { isTransient, msMax: NEWS_MS_MAX, pauseMs: RETRY_MS, signal: stopped, clock },
    attempt,
  )
}
