import { UsageError } from '@mycelium/component'
import { BACKUPS } from './commands.ts'

/** @throws {UsageError} unless the other side offers a backup store of that name */
export function checkOffered(
  { bridge, name }: { readonly bridge: string; readonly name: string },
  offers: readonly { readonly name: string; readonly type: string }[],
): void {
  const stores = offers.filter(({ type }) => type === BACKUPS).map((one) => one.name)
  if (stores.includes(name)) return
  const remedy =
    stores.length > 0
      ? `use ${stores.map((one) => `bridge:${bridge}/${one}`).join(' or ')}`
      : 'ask its owner to run "bridge export NAME backups --size SIZE"'
  throw new UsageError(`${bridge} exports no backup store named ${name}`, { remedy })
}
