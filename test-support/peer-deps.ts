/**
 * Returns what the rules of peer requests need, for a test whose nodes have plain names and no
 * certificates. No node is revoked, and nothing is audited.
 *
 * @param fullNodes - it is read at each check, so a test may change it
 */
export function peerDepsOf(fullNodes: readonly string[] = []) {
  const membership = { status: () => ({ network: { authorities: fullNodes } }) }
  return { membership: membership as never, audit: { append: (): void => {} } }
}
