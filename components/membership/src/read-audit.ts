/** Reads and verifies the audit log in a data directory. */
import { readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { NodeCommands, ResultOf } from '@mycelium/component'
import { readAudit, verifyAudit } from '@mycelium/identity'
import { toDo } from '@mycelium/interface/errors'
import { ASIDE } from './audit-folder.ts'
import { remedyOfAudit } from './component/words.ts'

export async function readLastEntries(
  folder: string,
  count: number,
): Promise<ResultOf<NodeCommands['audit.show']>> {
  const entries: ResultOf<NodeCommands['audit.show']>['entries'] = []
  for await (const { isSigned: _, ...entry } of readAudit(folder)) {
    entries.push({ ...entry, detail: entry.detail && { ...entry.detail } })
    if (entries.length > count) entries.shift()
  }
  return { entries }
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
