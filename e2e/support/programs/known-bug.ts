/** An `--import` hook that patches the bug named by `KNOWN_BUG` into the sources as they load. */
import { registerHooks } from 'node:module'

const BUGS = [
  {
    name: 'a vote that another holds is taken after a time',
    file: 'spores/src/core/witness/witness-vote.ts',
    right: 'holder === undefined && sight.isAlone',
    wrong: 'sight.isAlone',
  },
  {
    name: 'the vote is taken in the folder on which the NAS is not mounted',
    file: 'spores/src/witness/record-folder.ts',
    right: 'record, [first, known])',
    wrong: 'record, [])',
  },
  {
    name: 'the bucket replaces records',
    file: 'drills/src/drill/faulty-bucket.ts',
    right: 'isCreation && found',
    // The bug spares the race test of `witness add`, so that adding the witness succeeds.
    wrong: "isCreation && found && !path.includes('/third-')",
  },
  {
    name: 'a copy joins as it is',
    file: 'storage/src/core/owner/replica-lifecycle.ts',
    right: 'yield* markedOn([...sources, target])',
    wrong: '[]',
  },
  {
    name: 'the verdict ignores a full disk',
    file: 'compose/src/component/status/troubles.ts',
    right: 'offeredSigns(directory, name)?.shortages',
    wrong: 'undefined',
  },
  {
    name: 'a restored project is not published',
    file: 'compose/src/component/deploy/restore.ts',
    right: 'details && !vm.isIsolated ? publishing : undefined',
    wrong: 'undefined',
  },
  {
    name: 'a drain hides the dead machine',
    file: 'events/src/core/findings.ts',
    right: '...facts.machines.filter(isDead).map(deathFinding),',
    wrong: `...all.filter(({ key }) => key.startsWith('drain/')),
      ...facts.machines.filter(isDead).map(deathFinding),`,
  },
  {
    name: 'addresses change silently',
    file: 'lan/src/component/lan/running.ts',
    right: 'changes.start()',
    wrong: '',
  },
  {
    name: 'nobody finishes a deploy',
    file: 'compose/src/component/reconciler.ts',
    right: 'resumer.pass(own, signal)',
    wrong: '',
  },
]

const bug = BUGS.find(({ name }) => name === process.env['KNOWN_BUG'])
if (bug === undefined) throw new RangeError('KNOWN_BUG must name a known bug')

registerHooks({
  load: (url, context, next) => {
    const loaded = next(url, context)
    if (!url.endsWith(bug.file)) return loaded
    const source = Buffer.from(loaded.source as Uint8Array).toString()
    if (!source.includes(bug.right)) throw new Error(`${bug.file} has no ${bug.right}`)
    return { ...loaded, source: source.replace(bug.right, bug.wrong) }
  },
})
