package dev.primacy.agent.config;

import dev.primacy.core.id.Address;
import dev.primacy.postgres.datadir.PostgresTls;
import java.util.Optional;

/**
 * Where an agent answers Patroni's health checks and monitoring pages, to callers without a
 * certificate.
 *
 * @param tls the certificate that it presents; without one, it speaks plain HTTP
 */
public record HealthAddress(Address address, Optional<PostgresTls.KeyFiles> tls) {}
