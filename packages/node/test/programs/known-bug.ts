/** For `--import`: the known bug of the third voter that `KNOWN_BUG` names is in what is loaded. */
import { registerHooks } from 'node:module'
import { PAIR_BUGS } from '../../../spores/sim/pair/known-bugs.ts'

const bug = PAIR_BUGS.find(({ name }) => name === process.env['KNOWN_BUG'])
if (bug === undefined) throw new RangeError('KNOWN_BUG must name a known bug')

registerHooks({
  load: (url, context, next) => {
    const loaded = next(url, context)
    if (!url.endsWith(bug.file)) return loaded
    const source = Buffer.from(loaded.source as Uint8Array).toString()
    return { ...loaded, source: source.replace(bug.right, bug.wrong) }
  },
})
