/**
 * Returns this machine's IPv4 addresses, including those of interfaces without a carrier.
 *
 * @param fibTrie - the text of `/proc/net/fib_trie`, where each address is followed by its routes
 */
export function localAddressesIn(fibTrie: string): string[] {
  return fibTrie
    .split('|-- ')
    .filter((leaf) => leaf.includes('/32 host LOCAL'))
    .map((leaf) => leaf.slice(0, leaf.indexOf('\n')))
}
