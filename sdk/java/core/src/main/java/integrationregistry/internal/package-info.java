/** What the SDK and its starter know about other HTTP clients. It is not for applications, and may change. */
package integrationregistry.internal;
