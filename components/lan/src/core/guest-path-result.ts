/** What the packets that were sent along the guests' path have found. */
export interface GuestPathResult {
  /** True if the gateway has a TAP interface, and false if it has only passt. */
  readonly hasInterface: boolean
  /** What does not work, if anything. */
  readonly failure?: { readonly message: string; readonly fix: string }
}
