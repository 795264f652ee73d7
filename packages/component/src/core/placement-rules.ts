/** The rules that say on which machines a VM or a volume may be, and should be. Pure. */
import { UsageError } from '../errors.ts'
import type { Finding } from './findings.ts'
import { SHARED_FINDINGS } from './shared/findings.ts'

/** The most labels of a node, and the most terms in each list of rules. */
export const LABELS_MAX = 16

const KINDS = ['require', 'prefer', 'avoid'] as const

/** Whether the hosts of a VM or the replicas of a volume stay in one site, or spread over all. */
export type SitePolicy = 'one' | 'spread'

/** Each term is a label or a node id. A user may also type a node's name. */
export interface PlacementRules {
  /** A machine must have all of these labels, and be one of these nodes if there are any. */
  readonly require?: string[] | undefined
  readonly prefer?: string[] | undefined
  readonly avoid?: string[] | undefined
  /** `default` removes this rule in a change, and is never stored. */
  readonly sites?: SitePolicy | 'default' | undefined
}

/** The labels of the nodes that have any, by id. */
export type NodeLabels = ReadonlyMap<string, readonly string[]>

/** A member of the network, as rules see it. */
export interface LabeledNode {
  readonly node: string
  readonly name?: string | undefined
  readonly labels?: readonly string[] | undefined
}

/** What the rules of one VM or volume say of one node. */
export interface RuleVerdict {
  /** Why the node does not meet `require`. It is absent if it does. */
  readonly unmet?: string
  /** Higher is better, and the default is 0. One `avoid` outweighs any number of `prefer`. */
  readonly preference?: number
}

/** A label starts with a letter, and a node id with a digit. */
const isNodeId = (term: string): boolean => /^\d/.test(term)

/** Applies rules to a node. */
export function judgeNode(
  { require = [], prefer = [], avoid = [] }: PlacementRules = {},
  { node, labels = [] }: LabeledNode,
): RuleVerdict {
  const matches = (term: string): boolean => term === node || labels.includes(term)
  const preference = prefer.filter(matches).length - (LABELS_MAX + 1) * avoid.filter(matches).length
  const nodes = require.filter(isNodeId)
  const lacking = require.find((term) => !isNodeId(term) && !matches(term))
  const isOther = nodes.length > 0 && !nodes.includes(node)
  return {
    ...(isOther && { unmet: 'it is not among the required nodes' }),
    ...(lacking !== undefined && { unmet: `it lacks the required label ${lacking}` }),
    ...(preference !== 0 && { preference }),
  }
}

/** Orders nodes by what the rules say of them, the best first. */
export function compareVerdicts(one: RuleVerdict, other: RuleVerdict): number {
  return (
    Number(one.unmet !== undefined) - Number(other.unmet !== undefined) ||
    (other.preference ?? 0) - (one.preference ?? 0)
  )
}

/**
 * Returns the rules after a change, or undefined if none is left. Each list of the change replaces
 * the former one. Names become ids, so that a rule outlasts a change of name.
 *
 * @throws {UsageError} a term is unknown, the lists contradict each other, or no member meets the
 * new `require`
 */
export function changeRules(
  before: PlacementRules | undefined,
  change: PlacementRules | undefined,
  members: readonly LabeledNode[],
): PlacementRules | undefined {
  const rules = rulesOf(
    (kind) => change?.[kind]?.map((term) => resolveTerm(kind, term, members)) ?? before?.[kind],
    change?.sites ?? before?.sites,
  )
  const { require = [], prefer = [], avoid = [] } = rules ?? {}
  const both = avoid.find((term) => require.includes(term) || prefer.includes(term))
  if (both !== undefined) {
    const kind = require.includes(both) ? 'require' : 'prefer'
    throw new UsageError(`--${kind} and --avoid both name ${both}`, {
      remedy: "give both lists, or '' for an empty one",
    })
  }
  if (change?.require) checkMet(require, members)
  return rules
}

/**
 * Adapts the rules in a snapshot or a backup to the present network. It drops the nodes that are
 * gone, which cannot return. Labels stay, because they can be given again.
 *
 * @throws {UsageError} no member meets `require`
 */
export function restoreRules(
  stored: PlacementRules | undefined,
  members: readonly LabeledNode[],
): { readonly rules: PlacementRules | undefined; readonly dropped: PlacementRules | undefined } {
  const isGone = (term: string): boolean =>
    isNodeId(term) && !members.some(({ node }) => node === term)
  const rules = rulesOf((kind) => stored?.[kind]?.filter((term) => !isGone(term)), stored?.sites)
  checkMet(rules?.require ?? [], members)
  return { rules, dropped: rulesOf((kind) => stored?.[kind]?.filter(isGone)) }
}

/** Returns the rules as the options that set them, such as `--require ssd --avoid pi`. */
export function describeRules(rules: PlacementRules | undefined): string {
  const options = KINDS.flatMap((kind) => rules?.[kind]?.map((term) => `--${kind} ${term}`) ?? [])
  if (rules?.sites) options.push(`--sites ${rules.sites}`)
  return options.join(' ') || 'none'
}

/** Something that has rules, and the nodes on which it is. */
export interface RuledWork {
  /** Its description, such as `the VM web`. */
  readonly subject: string
  readonly rules?: PlacementRules | undefined
  readonly nodes: readonly string[]
}

/** Returns the texts of {@link placementFindings}. */
export function brokenRules(
  { subject, rules, nodes }: RuledWork,
  labels: NodeLabels,
): { readonly name: string; readonly message: string; readonly fix: string }[] {
  return placementFindings({ subject, rules, nodes }, labels).map(({ name, message, fix }) => ({
    name,
    message,
    fix,
  }))
}

/** Returns a finding for each node that breaks `require`, and each label that no node has. */
export function placementFindings(
  { subject, rules, nodes }: RuledWork,
  labels: NodeLabels,
): Finding[] {
  if (rules === undefined) return []
  const work = { what: subject, startsWithWord: true }
  const existing = new Set([...labels.values()].flat())
  const unknown = KINDS.flatMap((kind) =>
    (rules[kind] ?? [])
      .filter((term) => !isNodeId(term) && !existing.has(term))
      .map((label) => SHARED_FINDINGS['unknown-label']({ ...work, rule: kind, label })),
  )
  const misplaced = nodes.flatMap((node) => {
    const { unmet } = judgeNode(rules, { node, labels: labels.get(node) })
    return unmet === undefined ? [] : SHARED_FINDINGS.misplaced({ ...work, node, unmet })
  })
  // Nothing can be moved while no machine has a required label.
  const isHopeless = rules.require?.some((term) => !isNodeId(term) && !existing.has(term))
  return isHopeless ? unknown : [...unknown, ...misplaced]
}

function rulesOf(
  termsOf: (kind: (typeof KINDS)[number]) => readonly string[] | undefined,
  sites: PlacementRules['sites'] = 'default',
): PlacementRules | undefined {
  const lists = KINDS.map((kind) => [kind, [...new Set(termsOf(kind))]] as const)
  const used = lists.filter(([, terms]) => terms.length > 0)
  if (sites !== 'default') return { ...Object.fromEntries(used), sites }
  return used.length > 0 ? Object.fromEntries(used) : undefined
}

/**
 * Returns the label or the node id that the user means with the option `--KIND`.
 *
 * @throws {UsageError} no member has that label, name or id
 */
export function resolveTerm(kind: string, typed: string, members: readonly LabeledNode[]): string {
  const term = isNodeId(typed) ? typed : typed.toLowerCase()
  if (members.some(({ labels }) => labels?.includes(term))) return term
  const named = members.find(({ node, name }) => node === term || name === term)
  if (named) return named.node
  throw new UsageError(
    `--${kind} ${typed}: no machine has that label or name. ${describeLabels(members)}`,
    { remedy: 'correct it, or label a machine: mycelium node set NODE --label LABEL' },
  )
}

function checkMet(require: string[], members: readonly LabeledNode[]): void {
  if (require.length === 0 || members.some((one) => !judgeNode({ require }, one).unmet)) return
  throw new UsageError(
    `no machine meets ${describeRules({ require })}. ${describeLabels(members)}`,
    { remedy: 'label a machine: mycelium node set NODE --label LABEL' },
  )
}

/** The most labels that a message lists. */
const LISTED_MAX = 32

function describeLabels(members: readonly LabeledNode[]): string {
  const all = [...new Set(members.flatMap(({ labels }) => labels ?? []))].sort()
  if (all.length === 0) return 'There are no labels yet'
  const more = all.length > LISTED_MAX ? ' and more: see mycelium nodes' : ''
  return `The labels are ${all.slice(0, LISTED_MAX).join(', ')}${more}`
}
