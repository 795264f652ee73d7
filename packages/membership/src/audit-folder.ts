/** Opens and verifies the audit log in a data directory. Damaged logs are kept next to it. */
import { readdir, rename } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { NodeCommands, ResultOf } from '@mycelium/component'
import {
  AuditDamagedError,
  type AuditLog,
  type AuditLogDeps,
  type AuditLogInit,
  createAuditLog,
  verifyAudit,
} from '@mycelium/identity'
import { toDo } from '@mycelium/interface/errors'
import { remedyOfAudit } from './component/words.ts'

const ASIDE = '.aside-'

/**
 * Opens the audit log. A damaged log is evidence, so it is moved aside unchanged, and a new log
 * starts with an entry that records this.
 */
export async function openOrReplaceAudit(
  deps: AuditLogDeps,
  init: AuditLogInit,
): Promise<AuditLog> {
  try {
    return await createAuditLog(deps, init)
  } catch (error) {
    if (!(error instanceof AuditDamagedError)) throw error
    const aside = `${init.folder}${ASIDE}${Math.floor(deps.clock.unixMs())}`
    await rename(init.folder, aside)
    deps.logger?.log('warn', 'the audit log is put aside', { why: error.message, aside })
    const audit = await createAuditLog(deps, init)
    audit.append({ event: 'file:damaged', reason: error.message, detail: { aside } })
    return audit
  }
}

/**
 * Verifies the audit log. It also fails while a damaged log is kept next to it, so that a restart
 * cannot hide tampering.
 */
export async function verifyAuditFolder(
  folder: string,
  publicKey: Uint8Array,
): Promise<ResultOf<NodeCommands['audit.verify']>> {
  const verdict = await verifyAudit(folder, { publicKey })
  if (!verdict.ok) {
    const { file = '', message } = verdict
    return {
      ok: false,
      message: toDo(`${join(folder, file)}: ${message}`, remedyOfAudit(folder)),
    }
  }
  const names = await readdir(dirname(folder))
  const aside = names.find((name) => name.startsWith(basename(folder) + ASIDE))
  if (aside === undefined) {
    return { ok: true, message: 'the audit log is intact: no entry was removed or changed' }
  }
  const message = toDo(
    `an earlier audit log was damaged or changed, and is in ${join(dirname(folder), aside)}; ` +
      'the current log is intact',
    'find the cause, then move the old log elsewhere',
  )
  return { ok: false, message }
}
