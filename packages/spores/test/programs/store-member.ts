/** A member of a store, of the version whose entry point is given. It runs its parent's calls. */
import type { openStore as open, StoreOptions } from '../../src/index.ts'

const [entry = '', options = ''] = process.argv.slice(2)
const { openStore } = (await import(entry)) as { readonly openStore: typeof open }
const store = await openStore(JSON.parse(options) as StoreOptions)
const calls = store as unknown as Record<string, (...args: unknown[]) => unknown>

async function run([name, ...args]: [string, ...unknown[]]): Promise<void> {
  try {
    process.send?.({ result: await calls[name]?.(...args) })
  } catch (error) {
    process.send?.({ error })
  }
}

process.on('message', (call: [string]) => void run(call))
process.on('disconnect', () => process.exit())
process.send?.({})
