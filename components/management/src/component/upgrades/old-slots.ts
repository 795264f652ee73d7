import { readdir, readFile } from 'node:fs/promises'
import { isSlotInUse, oldSlots } from '../../core/slots.ts'
import type { UpgradesContext } from './context.ts'

/** How often the processes are listed while one of them keeps a slot. */
const SCAN_INTERVAL_MS = 600_000

/** Removes the slots that this machine neither runs nor may return to. */
export class OldSlots {
  readonly #context: UpgradesContext
  #last: { readonly at: number; readonly inputs: string } | undefined

  constructor(context: UpgradesContext) {
    this.#context = context
  }

  async remove(): Promise<void> {
    const { store, releases, slots, uploads, clock } = this.#context
    if (store.cached === undefined || releases.isInTry) return
    const { release, doneAt } = store.cached
    if (release) uploads.delete(release.id)
    const users = { upgrade: store.cached, running: releases.running, good: releases.ledger.good }
    const old = oldSlots(slots.ids, users).filter((id) => !uploads.has(id))
    const inputs = `${old.join()} ${doneAt}`
    const isDue = inputs !== this.#last?.inputs || clock.now() - this.#last.at > SCAN_INTERVAL_MS
    if (old.length === 0 || !isDue) return
    this.#last = { at: clock.now(), inputs }
    const commands = await commandLines()
    for (const id of old) if (!uploads.has(id) && !isSlotInUse(id, commands)) await slots.remove(id)
  }
}

async function commandLines(): Promise<string[]> {
  const lines: string[] = []
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name)))
    lines.push(await readFile(`/proc/${pid}/cmdline`, 'latin1').catch(() => ''))
  return lines
}
