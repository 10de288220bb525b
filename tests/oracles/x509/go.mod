module x509_oracle

// This release also selects the defaults of GODEBUG, as it does in Fabric.
go 1.27.0
