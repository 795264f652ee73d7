/** Keeps a machine from a program that could not read its data, or that would prevent an undo. */
import { ConflictError, type Releases } from '@mycelium/component'
import { releaseFor, type Upgrade } from '../../core/upgrade.ts'
import { UNDO_LOSS } from './constants.ts'

type Formats = Readonly<Record<string, number>>

/**
 * Rejects with `ERR_NODE_CONFLICT` if this machine must not change to the record's release.
 *
 * @param retry - what a user does to accept a loss, before the words `--accept NAME`
 */
export async function checkFormats(
  releases: Pick<Releases, 'running' | 'installedVersion' | 'formatsOf'>,
  upgrade: Pick<Upgrade, 'release' | 'former' | 'accepted'>,
  retry: string,
): Promise<void> {
  const { running, installedVersion } = releases
  const wanted = releaseFor(upgrade, installedVersion)
  const [own, next] = [await releases.formatsOf(running), await releases.formatsOf(wanted)]
  if (own === undefined || next === undefined) return
  const [from, to] = [running?.version ?? installedVersion, wanted?.version ?? installedVersion]
  const dropped = unreadable({ writer: own, reader: next })
  if (dropped !== '') {
    const fix = 'upgrade to a later release'
    throw new ConflictError(`${to} cannot read what ${from} writes (${dropped}). To do: ${fix}`)
  }
  const { former, accepted } = upgrade
  // A machine that has missed an upgrade never returns to the program that it runs now.
  const mayReturn = former && releaseFor(former, installedVersion)?.id === running?.id
  const added = unreadable({ writer: next, reader: own })
  if (added === '' || !mayReturn || accepted.includes(UNDO_LOSS)) return
  throw new ConflictError(
    `${to} writes what ${from} cannot read (${added}), so it could not be undone. ` +
      `To do: make a backup, and ${retry} --accept ${UNDO_LOSS}`,
  )
}

/** Lists the formats of which the writer has a newer version than the reader. */
function unreadable({ writer, reader }: Readonly<Record<'writer' | 'reader', Formats>>): string {
  return Object.entries(writer)
    .filter(([name, version]) => version > (reader[name] ?? 0))
    .map(([name, version]) => `${name} ${version}`)
    .join(', ')
}
