/** Translates between the ids and the names of nodes. Pure. */
import { UsageError } from '../errors.ts'

/**
 * A node's name is a lowercase DNS label (RFC 1123, section 2.1). It starts with a letter, so it is
 * never the start of an id, which starts with a digit.
 */
export const NODE_NAME: RegExp = /^[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/

/** Matches an id that stands by itself, and so is no part of a multiaddr, a path or a token. */
const ID_IN_TEXT = /(?<![\w/.=-])12D3KooW[1-9A-HJ-NP-Za-km-z]{44}(?![\w-])/g

/** Matches a text that ends within a command, where only an id stands for a former member. */
const IN_COMMAND = /\bmycelium(?: [^\s,;:]*[^\s,;:.])* $/

/** What precedes the last name of a node that is no longer a member, since another may take it. */
export const FORMER = 'the former '

/** The names of nodes, by id. */
export type NodeNames = ReadonlyMap<string, string>

/**
 * Replaces each node id in a text with the node's name. An id stays if the node has no name, or if
 * the text already gives both, as `NAME (ID)`.
 */
export function withNodeNames(text: string, names: NodeNames): string {
  return text.replaceAll(ID_IN_TEXT, (id, at: number) => {
    const name = names.get(id)
    if (name === undefined || text.endsWith(`${name.replace(FORMER, '')} (`, at)) return id
    return name.startsWith(FORMER) && IN_COMMAND.test(text.slice(0, at)) ? id : name
  })
}

/** Returns the node ids that {@link withNodeNames} would look up for a text. */
export function nodeIdsIn(text: string): readonly string[] {
  return text.match(ID_IN_TEXT) ?? []
}

/** Returns the names of the nodes in a list such as the result of the command `nodes`. */
export function namesOfNodes(
  nodes: readonly { readonly node: string; readonly name?: string | undefined }[],
): NodeNames {
  return new Map(nodes.flatMap(({ node, name }) => (name === undefined ? [] : [[node, name]])))
}

/**
 * Returns the id of the node with this name, in any letter case as with host names. Text that
 * cannot be a name, such as an id, is returned as it is.
 *
 * @throws {UsageError} if no node has the name
 */
export function resolveNodeName(text: string, names: NodeNames): string {
  const wanted = text.toLowerCase()
  if (!NODE_NAME.test(wanted)) return text
  for (const [node, name] of names) if (name === wanted) return node
  throw new UsageError(`no node is named ${text}: mycelium nodes lists the names`)
}
