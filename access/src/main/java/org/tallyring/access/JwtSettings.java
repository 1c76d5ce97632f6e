package org.tallyring.access;

import java.net.URI;

/**
 * Whose signed tokens (JWT) are taken, and where they say what.
 *
 * @param keys the address of the issuer's public keys (JWKS), or a file of them
 * @param issuer who must have issued a token; empty for whoever has the keys
 * @param audience whom a token must be for; empty for anybody
 * @param subject the claim that says who it is
 * @param roles the claim that says what is allowed, a list or a text with blanks; dots lead into
 *     objects
 * @param prefix what roles for us begin with there
 */
public record JwtSettings(
    URI keys, String issuer, String audience, String subject, String roles, String prefix) {}
