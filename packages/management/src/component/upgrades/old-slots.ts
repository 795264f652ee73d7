import { readdir, readFile } from 'node:fs/promises'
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
    const { release, former, doneAt } = store.cached
    const kept = [release, former?.release, releases.running, releases.ledger.good]
    if (release) uploads.delete(release.id)
    const isKept = (id: string): boolean => uploads.has(id) || kept.some((one) => one?.id === id)
    const old = slots.ids.filter((id) => !isKept(id))
    const inputs = `${old.join()} ${doneAt}`
    const isDue = inputs !== this.#last?.inputs || clock.now() - this.#last.at > SCAN_INTERVAL_MS
    if (old.length === 0 || !isDue) return
    this.#last = { at: clock.now(), inputs }
    // A host process starts its guard by a path in its slot, and may do so at any time.
    const commands = await commandLines()
    for (const id of old)
      if (!isKept(id) && !commands.some((line) => line.includes(`/${id}/`))) await slots.remove(id)
  }
}

async function commandLines(): Promise<string[]> {
  const lines: string[] = []
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name)))
    lines.push(await readFile(`/proc/${pid}/cmdline`, 'latin1').catch(() => ''))
  return lines
}
