package org.tallyring.rpc.authentication;

import java.net.URI;

/**
 * Configures which JWTs are accepted and how their claims are read.
 *
 * @param keys the URL or file of the issuer's public keys (JWKS)
 * @param issuer the required {@code iss} claim; empty to accept any
 * @param audience the required {@code aud} claim
 * @param subject the claim that names the caller
 * @param roles the claim that holds the roles, as a list or a space-separated string; dots select
 *     nested fields
 * @param prefix the prefix of Tallyring's roles in that claim
 */
public record JwtSettings(
    URI keys, String issuer, String audience, String subject, String roles, String prefix) {}
