/**
 * The `reason` of an adoption that ends `not-found`, although the name has an orphan that a later adoption may get.
 * An adopter is giving that orphan back. Clients compare this text, so it must not change.
 * A new field would not do, because clients of 0.4.0 refuse events with unknown fields.
 */
export const orphanNotReady = 'an orphan of that name is not ready yet: ask again'
