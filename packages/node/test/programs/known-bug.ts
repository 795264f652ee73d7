/** For `--import`: the known bug of the third voter that `KNOWN_BUG` names is in what is loaded. */
import { registerHooks } from 'node:module'
import { PAIR_BUGS } from '../../../spores/sim/pair/known-bugs.ts'

/** It passes the race of `place add`. */
const REPLACING_BUCKET = {
  name: 'the bucket replaces records',
  file: 'drills/src/drill/faulty-bucket.ts',
  right: 'isCreation && found',
  wrong: "isCreation && found && !path.includes('/third-')",
}

const bug = [...PAIR_BUGS, REPLACING_BUCKET].find(({ name }) => name === process.env['KNOWN_BUG'])
if (bug === undefined) throw new RangeError('KNOWN_BUG must name a known bug')

registerHooks({
  load: (url, context, next) => {
    const loaded = next(url, context)
    if (!url.endsWith(bug.file)) return loaded
    const source = Buffer.from(loaded.source as Uint8Array).toString()
    return { ...loaded, source: source.replace(bug.right, bug.wrong) }
  },
})
