/** Keeps a machine from a program that could not read its data, or that would prevent an undo. */
import { ConflictError, type Releases, type StoredFormats } from '@mycelium/component'
import { releaseFor, type Upgrade } from '../../core/upgrade.ts'
import { UNDO_LOSS } from './constants.ts'

/**
 * Rejects with `ERR_NODE_CONFLICT` if this machine must not change to the record's release.
 *
 * @param retry - what a user does to accept a loss, before the words `--accept NAME`
 */
export async function checkFormats(
  releases: Pick<Releases, 'running' | 'installedVersion' | 'formatsOf' | 'laterFormatsOf'>,
  upgrade: Pick<Upgrade, 'release' | 'former' | 'accepted'>,
  retry: string,
): Promise<void> {
  const { running, installedVersion } = releases
  const wanted = releaseFor(upgrade, installedVersion)
  const [own, next] = [await releases.formatsOf(running), await releases.formatsOf(wanted)]
  if (own === undefined || next === undefined) return
  const [from, to] = [running?.version ?? installedVersion, wanted?.version ?? installedVersion]
  const ownAll = { ...own, ...releases.laterFormatsOf?.(running) }
  const nextAll = { ...next, ...releases.laterFormatsOf?.(wanted) }
  const { former, accepted } = upgrade
  // A machine that has missed an upgrade never returns to the program that it runs now.
  const mayReturn = former && releaseFor(former, installedVersion)?.id === running?.id
  // The release that an upgrade starts from is finished, so it may write its later formats. One
  // that is being undone or replaced has written none that the release before it lacks.
  const dropped = unreadable({ writer: mayReturn ? ownAll : own, reader: nextAll })
  if (dropped !== '') {
    const fix = 'upgrade to a later release'
    throw new ConflictError(`${to} cannot read what ${from} writes (${dropped})`, { remedy: fix })
  }
  // Later formats are not written while an undo is possible, so they never cost it.
  const added = unreadable({ writer: next, reader: ownAll })
  if (added === '' || !mayReturn || accepted.includes(UNDO_LOSS)) return
  throw new ConflictError(
    `${to} writes what ${from} cannot read (${added}), so it could not be undone`,
    { remedy: `make a backup, and ${retry} --accept ${UNDO_LOSS}` },
  )
}

/** Lists the formats of which the writer has a newer version than the reader. */
function unreadable({
  writer,
  reader,
}: Readonly<Record<'writer' | 'reader', StoredFormats>>): string {
  return Object.entries(writer)
    .filter(([name, version]) => version > (reader[name] ?? 0))
    .map(([name, version]) => `${name} ${version}`)
    .join(', ')
}
