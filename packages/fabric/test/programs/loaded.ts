/** Prints which of the packages in its arguments are loaded after the import, and after a start. */
import { registerHooks } from 'node:module'

const loaded = new Set<string>()
registerHooks({
  resolve: (specifier, context, next) => {
    if (process.argv.includes(specifier)) loaded.add(specifier)
    return next(specifier, context)
  },
})
const { newFabric } = await import('../kit/hosts.ts')
const imported = [...loaded]
const fabric = await newFabric()
await fabric.start()
await fabric.stop()
process.stdout.write(JSON.stringify({ imported, started: [...loaded] }))
