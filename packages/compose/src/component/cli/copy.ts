/** The caller's side of `cp`. Local files are opened here, with the caller's permissions. */
import { EndedError, UsageError } from '@mycelium/component'
import type { Caller } from '@mycelium/component/conversation'
import { TarReader } from '@mycelium/images'
import { messageOf } from '@mycelium/interface/errors'
import { sourceNameOf } from '../../core/data/copy-plan.ts'
import { CopyIncompleteError } from '../../errors.ts'
import { type LocalSource, openLocalSource } from '../../local/pack-archive.ts'
import { ArchiveUnpacker } from '../../local/unpack-archive.ts'
import { callProject, type ProjectCallInit } from '../client.ts'
import type { Input } from '../commands.ts'
import type { CallerMessage } from '../messages.ts'
import { warningLine } from './deploy/lines.ts'
import { drained } from './terminal.ts'

type Place = Input<'project.files'>

interface CopyInit extends ProjectCallInit {
  readonly followsLink: boolean
  readonly note: (line: string) => void
}

/** The first byte of gzip's format, which the engine unpacks and checks by itself. */
const GZIP_MAGIC = 0x1f

/** Copies to a local path, or to standard output for `-`. Returns the size of the archive. */
export async function copyFromProject(
  place: Place,
  destination: string,
  init: CopyInit,
): Promise<number> {
  const isStream = destination === '-'
  if (isStream && process.stdout.isTTY)
    throw new UsageError('a tar archive is not written to a terminal', { remedy: 'add > FILE.tar' })
  const warn = (line: string): void => init.note(warningLine(line))
  using unpacker = new ArchiveUnpacker({ destination, sourceName: sourceNameOf(place.path), warn })
  const checker = new TarReader()
  let bytes = 0
  try {
    const input = { ...place, direction: 'out', followsLink: init.followsLink } as const
    await callProject('project.copy', input, init, async (message) => {
      if (!(message instanceof Uint8Array)) return
      bytes += message.length
      if (!isStream) return unpacker.push(message)
      Array.from(checker.push(message))
      process.stdout.write(message)
      await drained(process.stdout, init)
    })
    // The engine reports no error if a file shrinks while it is read, and just stops.
    if (!(isStream ? checker : unpacker).isEnded) {
      throw new Error(
        'the archive ends early, as when a file changes while it is read: stop its service first',
      )
    }
    if (!isStream) unpacker.finish()
    return bytes
  } catch (error) {
    if (isStream ? bytes === 0 : !unpacker.hasBegun) throw error
    throw incomplete(error, isStream ? 'the archive' : destination, init)
  }
}

/** Copies a local path, or the archive on standard input for `-`. Returns the archive's size. */
export async function copyToProject(path: string, place: Place, init: CopyInit): Promise<number> {
  const warn = (line: string): void => init.note(warningLine(line))
  const source = path === '-' ? standardInput() : await openLocalSource(path, { ...init, warn })
  let bytes = 0
  const upload = async (rootName: string, caller: Caller): Promise<void> => {
    for await (const chunk of source.pack(rootName)) {
      bytes += chunk.length
      await caller.send(chunk)
    }
    await caller.send({ type: 'end' } satisfies CallerMessage)
  }
  try {
    const { kind, name } = source
    const input = { ...place, direction: 'in', source: { kind, name } } as const
    await callProject('project.copy', input, init, (message, caller) => {
      if ('rootName' in message) caller.beside(upload(message.rootName, caller))
    })
    return bytes
  } catch (error) {
    throw bytes === 0 ? error : incomplete(error, `${place.path} in ${place.owner}`, init)
  } finally {
    if (path === '-') process.stdin.destroy()
  }
}

/** The engine accepts an empty or cut archive, as a failed command in a pipe leaves it. */
function standardInput(): LocalSource {
  if (process.stdin.isTTY)
    throw new UsageError('a tar archive is not read from a terminal', { remedy: 'add < FILE.tar' })
  async function* pack(): AsyncGenerator<Uint8Array> {
    const checker = new TarReader()
    let isCompressed: boolean | undefined
    for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
      isCompressed ??= chunk[0] === GZIP_MAGIC
      try {
        if (!isCompressed) Array.from(checker.push(chunk))
      } catch (cause) {
        throw new UsageError(`standard input: ${messageOf(cause)}`, { cause })
      }
      yield chunk
    }
    if (!isCompressed && !checker.isEnded)
      throw new UsageError('standard input ended before the end of a tar archive')
  }
  return { kind: 'archive', name: '.', pack }
}

/** Returns the error of a copy that has begun. That of a signal prints nothing, so it is noted. */
function incomplete(error: unknown, what: string, { note }: CopyInit): unknown {
  const outcome = `${what} has only a part of the data`
  if (!(error instanceof EndedError)) {
    const message = `the copy failed, and ${outcome}: ${messageOf(error)}`
    return new CopyIncompleteError(message, { cause: error })
  }
  note(`The copy was interrupted, and ${outcome}. Run the command again.`)
  return error
}
