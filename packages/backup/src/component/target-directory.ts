/** Applies the node's rule for directories to the target, which any full node may set. */
import { directoriesOf, type NodeContext } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { addressOf } from './address.ts'

const PURPOSE = 'backups'

/** Records that a command on this node has chosen the target. */
export async function chooseTarget(
  context: Pick<NodeContext, 'directories'>,
  url: string,
  options: AbortOptions,
): Promise<void> {
  const address = addressOf(url)
  if (address.kind === 'folder')
    await directoriesOf(context).choose({ path: address.folder, purpose: PURPOSE }, options)
}

interface NamedTarget<Opened> {
  readonly url: string
  readonly open: () => Promise<Opened>
}

/**
 * Rejects if this node refuses the directory that the shared state names. The marker is a
 * repository that the passphrase opens, because many directories have a file `config`.
 */
export async function checkTarget(
  context: Pick<NodeContext, 'directories'>,
  { url, open }: NamedTarget<AsyncDisposable>,
  options: AbortOptions,
): Promise<void> {
  const address = addressOf(url)
  const hasMarker = async (): Promise<boolean> => {
    await (await open())[Symbol.asyncDispose]()
    return true
  }
  if (address.kind === 'folder')
    await directoriesOf(context).check(
      { path: address.folder, purpose: PURPOSE, hasMarker },
      options,
    )
}

/** Opens the repository that the shared state names, unless this node refuses its directory. */
export async function openTarget<Opened extends AsyncDisposable>(
  context: Pick<NodeContext, 'directories'>,
  target: NamedTarget<Opened>,
  options: AbortOptions,
): Promise<Opened> {
  await checkTarget(context, target, options)
  return await target.open()
}
