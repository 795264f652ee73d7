/** The daemon's part of a recovery across a bridge. */
import { rm } from 'node:fs/promises'
import type { AbortOptions } from '@mycelium/interface'
import type { Context } from '../context.ts'
import { withLink } from '../handlers/bridges.ts'
import { withEntry } from '../handlers/entries.ts'
import type { BridgeRecord } from '../store.ts'
import { readRecovery, recoveryPathOf } from './recovery-file.ts'

/** Gives the restored bridge the key that `recover` has left, if it has left one. Repeatable. */
export async function adoptBridge(context: Context, options: AbortOptions): Promise<void> {
  const { paths, store, logger } = context
  const { key: text, peer, store: named } = (await readRecovery(paths)) ?? {}
  if (text === undefined) return
  if (peer && named) {
    const [key, { bridge: name }] = [Buffer.from(text, 'base64'), named]
    const link = store.linkWith(key, { peer: peer.fingerprint, addresses: [...peer.addresses] })
    const withImport = (one: BridgeRecord): BridgeRecord =>
      one.name !== name || one.imports.some((imported) => imported.name === named.name)
        ? one
        : { ...one, imports: withEntry(one.imports, { name: named.name }, 'imports') }
    await store.changeAll((all) => {
      const replace = all.some((one) => one.name === name)
      return withLink(all, { name, replace }, link).map(withImport)
    }, options)
    logger.log('info', 'the bridge of a recovery is taken over', { bridge: name })
  }
  await rm(recoveryPathOf(paths))
}
