// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings that ask for something that Castellan does not have. The configuration reference marks them as refused.
// ServerConfig::check_supported and check_remote_classes reject them.
"alter.config.policy.class.name",
"client.quota.callback.class",
"create.topic.policy.class.name",
"principal.builder.class",
"remote.log.metadata.manager.class.name",
"remote.log.storage.manager.class.name",
"sasl.client.callback.handler.class",
"sasl.login.class",
"sasl.oauthbearer.jwt.validator.class",
"security.providers",
"ssl.engine.factory.class",
"ssl.keymanager.algorithm",
"ssl.provider",
"ssl.trustmanager.algorithm",
