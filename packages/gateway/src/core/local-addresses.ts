/**
 * The IPv4 addresses that the kernel takes for its own, also on interfaces without a carrier.
 *
 * @param fibTrie - the text of `/proc/net/fib_trie`, where each address is followed by its routes
 */
export function localAddressesIn(fibTrie: string): string[] {
  return fibTrie
    .split('|-- ')
    .filter((leaf) => leaf.includes('/32 host LOCAL'))
    .map((leaf) => leaf.slice(0, leaf.indexOf('\n')))
}
