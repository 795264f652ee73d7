/** Opens the audit log in a data directory. Damaged logs are kept next to it. */
import { rename } from 'node:fs/promises'
import {
  AuditDamagedError,
  type AuditLog,
  type AuditLogDeps,
  type AuditLogInit,
  createAuditLog,
} from '@mycelium/identity'

/** Comes between the name of the audit log and the time at which it was moved aside. */
export const ASIDE = '.aside-'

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
