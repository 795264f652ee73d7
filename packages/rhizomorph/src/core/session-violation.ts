/** The peer violated the session protocol. The core catches this and drops the link. */
export class SessionViolation extends Error {
  override get name(): 'SessionViolation' {
    return 'SessionViolation'
  }
}
