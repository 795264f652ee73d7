/**
 * `component add`: tries a version on one node at a time, and only then gives it to the network.
 * A version that fails or ends its daemon so reaches no further node.
 */
import {
  ConflictError,
  type HandlerOptions,
  isReachable,
  NotReadyError,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import type { ArchiveHead } from '@mycelium/component/signed'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { type TrialReport, TrialWatch } from '../../core/trial-watch.ts'
import { missingApproval, requestApproval } from '../approval.ts'
import { uploadIn } from '../archive-upload.ts'
import type { Commands } from './commands.ts'
import { COMPONENTS_MAX, OUTLINE_BYTES_MAX } from './constants.ts'
import type { Context } from './context.ts'
import type { OwnComponent } from './own-component.ts'
import { askTrial, reportOf } from './peer-rpc.ts'
import type { Reconciler } from './reconciler.ts'
import { type Addition, additionsIn, type ComponentRecord } from './store.ts'

const POLL_INTERVAL_MS = 200
/** How long the command waits for this node's own cache to show the record. */
const SEEN_MS_MAX = 30_000

interface Run extends Required<HandlerOptions> {
  readonly holdMs: number
}

export async function addComponent(
  context: Context,
  reconciler: Reconciler,
  run: Run,
): Promise<ResultOf<Commands['component.add']>> {
  const { archives, membership } = context
  let begun: { readonly own: OwnComponent; readonly addition: Addition } | undefined
  try {
    await archives.add(uploadIn(run.conversation), async (head) => {
      await checkAcceptable(context, head, run)
      const { name, version } = head.manifest
      const own = reconciler.componentOf(name)
      if (own.adding) throw new ConflictError(`this node is adding ${name} already`)
      own.adding = { token: crypto.randomUUID(), name, version, id: head.id, by: membership.node }
      begun = { own, addition: own.adding }
    })
    // SAFETY: an archive is added only after the callback has returned.
    const { own, addition } = begun!
    await tryAndRecord(context, own, addition, run)
    // This node keeps running its try until it has seen the record that replaces it.
    const { name, version, id, token } = addition
    const isSeen = (): boolean => context.store.cached(name).current?.token === token
    await reconciler.loop.until(isSeen, { withinMs: SEEN_MS_MAX })
    context.audit.append({ event: 'component:added', detail: { name, version, id } })
    return { name, version, id }
  } finally {
    if (begun) begun.own.adding = undefined
    reconciler.loop.wake()
  }
}

async function checkAcceptable(
  context: Context,
  { id, manifest: { name } }: ArchiveHead,
  { signal }: Run,
): Promise<void> {
  const records = await context.askState(() => context.store.list({ signal }))
  const others = records.filter((one) => additionsIn(one)[0]?.name !== name)
  if (others.length >= COMPONENTS_MAX)
    throw new ConflictError(`a network has at most ${COMPONENTS_MAX} components`, {
      remedy: 'remove one',
    })
  const subject = { kind: 'component', name, id } as const
  const proposal = await requestApproval(context, subject, { signal })
  const missing = missingApproval(context, subject)
  if (missing === undefined) return
  if (proposal === undefined) throw new NotReadyError(missing)
  throw new NotReadyError(`the policy upgrades is quorum, so ${name} is now proposed`, {
    fix: `run mycelium approve ${proposal.slice(0, 16)} on other full nodes, then add it again`,
  })
}

async function tryAndRecord(
  context: Context,
  own: OwnComponent,
  addition: Addition,
  run: Run,
): Promise<void> {
  const { store, membership, askState } = context
  const { name, token } = addition
  const options = { signal: run.signal }
  const change = (decide: (now: ComponentRecord) => ComponentRecord): Promise<void> =>
    askState(() => store.change(name, decide, options))
  const trial = own.beginTrial(addition)
  await hold(context, { node: membership.node, addition }, run, async () =>
    reportOf(own.trial === trial ? trial : undefined),
  )
  // SAFETY: it has been seen running.
  const { outline } = trial.loaded!
  if (Buffer.byteLength(JSON.stringify(outline)) > OUTLINE_BYTES_MAX)
    throw new UsageError(`the schemas of its commands have more than ${OUTLINE_BYTES_MAX} bytes`)
  const candidate = { ...addition, outline }
  await change((now) => ({ ...now, candidate }))
  // A component that starts by itself would otherwise start on all nodes at the same moment.
  const startsByItself = outline.startsAlways || outline.records !== undefined
  for (const node of startsByItself ? otherFullNodes(context) : []) {
    await hold(context, { node, addition }, run, (mayBegin) =>
      askTrial(context, node, { name, token, mayBegin }, options),
    )
  }
  await change((now) => {
    if (now.candidate?.token === token) return { ...now, current: candidate, candidate: undefined }
    throw new ConflictError(`another command has added or removed ${name} meanwhile`)
  })
}

function otherFullNodes(context: Context): readonly NodeId[] {
  const { membership } = context
  return (membership.status().network?.authorities ?? []).filter(
    (node) => node !== membership.node && isReachable(context, node),
  )
}

/** Waits until a version has run on a node, with passing checks, for the time of the hold. */
async function hold(
  { clock }: Context,
  { node, addition: { name, version } }: { readonly node: NodeId; readonly addition: Addition },
  { conversation, holdMs, signal }: Run,
  ask: (mayBegin: boolean) => Promise<TrialReport | undefined>,
): Promise<void> {
  await conversation.send({ progress: `trying ${name} ${version} on ${node}` })
  const watch = new TrialWatch(clock.now(), holdMs)
  for (;;) {
    const outcome = watch.observe(await ask(watch.mayBegin), clock.now())
    signal.throwIfAborted()
    if (outcome === 'passed') return
    if (outcome !== 'waiting') {
      throw new ConflictError(`on ${node}, ${outcome.failure}`)
    }
    await pause(POLL_INTERVAL_MS, signal, clock)
  }
}
