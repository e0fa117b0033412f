// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/records/formatters.h"
#include "tools/dump_log/decoder.h"
#include "tools/records/deserializers.h"

namespace castellan::cli::records {

namespace {

class DefaultFormatter final : public Formatter {
 public:
  Result<void> configure(const ConfigMap& properties) {
    constexpr std::string_view keys[] = {"print.timestamp", "print.partition", "print.offset", "print.delivery",
                                         "print.epoch",     "print.headers",   "print.key",    "print.value"};
    for (size_t i = 0; i < std::size(keys); ++i) {
      if (is_set(properties, keys[i], static_cast<Column>(i) == Column::value))
        columns_.push_back(static_cast<Column>(i));
    }
    column_separator_ = text_of(properties, "key.separator", "\t");
    line_separator_ = text_of(properties, "line.separator", "\n");
    headers_separator_ = text_of(properties, "headers.separator", ",");
    null_literal_ = text_of(properties, "null.literal", "null");
    TRY(keys_, make_deserializer(properties, "key.deserializer"));
    TRY(values_, make_deserializer(properties, "value.deserializer"));
    TRY(headers_, make_deserializer(properties, "headers.deserializer"));
    return {};
  }

  Result<void> print(const ConsumedRecord& record, std::string& out) const override {
    for (const Column column : columns_) {
      TRY_VOID(print_column(column, record, out));
      out += column == columns_.back() ? line_separator_ : column_separator_;
    }
    return {};
  }

 private:
  enum class Column : uint8_t { timestamp, partition, offset, delivery, epoch, headers, key, value };

  Result<void> print_column(Column column, const ConsumedRecord& record, std::string& out) const {
    const auto labelled = [&out](std::string_view label, int64_t number) {
      out.append(label).append(fmt::format_int(number).c_str());
    };
    switch (column) {
      case Column::timestamp:
        labelled(record.timestamp_type == record::TimestampType::create_time ? "CreateTime:" : "LogAppendTime:",
                 record.timestamp);
        break;
      case Column::partition: labelled("Partition:", record.partition->index); break;
      case Column::offset: labelled("Offset:", record.offset); break;
      case Column::delivery:
        out.append("Delivery:")
            .append(record.delivery_count > 0 ? std::to_string(record.delivery_count) : "NOT_PRESENT");
        break;
      case Column::epoch: out += "Epoch:NOT_PRESENT"; break;  // Kafka's tool does not hand it to its formatter
      case Column::headers: return print_headers(record, out);
      case Column::key: return print_bytes(keys_, record.key, out);
      case Column::value: return print_bytes(values_, record.value, out);
    }
    return {};
  }

  Result<void> print_headers(const ConsumedRecord& record, std::string& out) const {
    if (record.header_count == 0) out += "NO_HEADERS";
    std::string_view separator;
    for (const record::Header& header : record.headers()) {
      out.append(std::exchange(separator, headers_separator_)).append(header.key).append(":");
      TRY_VOID(print_bytes(headers_, header.value, out));
    }
    return {};
  }

  // As in Kafka's, what stands for null goes through the deserializer too.
  Result<void> print_bytes(const Deserializer& deserializer, std::optional<BytesView> given, std::string& out) const {
    const BytesView bytes = given.value_or(as_bytes(null_literal_));
    if (deserializer) return deserializer(bytes, out);
    out += as_text(bytes);
    return {};
  }

  std::vector<Column> columns_;
  std::string column_separator_;
  std::string line_separator_;
  std::string headers_separator_;
  std::string null_literal_;
  Deserializer keys_;
  Deserializer values_;
  Deserializer headers_;
};

struct CoordinatorRecords {
  std::string_view formatter;
  std::string_view topic;
  int16_t first_type;
  int16_t last_type;
};
constexpr CoordinatorRecords coordinator_records[] = {
    {"OffsetsMessageFormatter", "__consumer_offsets", 0, 1},
    {"GroupMetadataMessageFormatter", "__consumer_offsets", 2, 2},
    {"ShareGroupMessageFormatter", "__consumer_offsets", 10, 15},
    {"TransactionLogMessageFormatter", "__transaction_state", 0, INT16_MAX},
    {"group.share.ShareGroupStateMessageFormatter", "__share_group_state", 0, INT16_MAX},
};

// One JSON object on each line.
class CoordinatorFormatter final : public Formatter {
 public:
  explicit CoordinatorFormatter(const CoordinatorRecords& kind) : kind_(kind) {}

  Result<void> print(const ConsumedRecord& record, std::string& out) const override {
    const auto json = coordinator_record_json(kind_.topic, kind_.first_type, kind_.last_type, record);
    if (!json) return mistake("Could not read record at offset {} due to: {}", record.offset, json.error().message);
    if (!json->empty()) out += *json + '\n';
    return {};
  }

 private:
  CoordinatorRecords kind_;
};

}  // namespace

Result<std::unique_ptr<Formatter>> make_formatter(std::string_view java_class, const ConfigMap& properties) {
  constexpr std::string_view package = "org.apache.kafka.tools.consumer.";
  const std::string_view name = java_class.starts_with(package) ? java_class.substr(package.size()) : "";
  auto formatter = std::make_unique<DefaultFormatter>();
  if (name == "NoOpMessageFormatter") return formatter;  // without a column
  if (java_class.empty() || name == "DefaultMessageFormatter" || name == "LoggingMessageFormatter") {
    TRY_VOID(formatter->configure(properties));
    return formatter;
  }
  std::string known = "DefaultMessageFormatter, LoggingMessageFormatter, NoOpMessageFormatter";
  for (const CoordinatorRecords& kind : coordinator_records) {
    if (kind.formatter == name) return std::make_unique<CoordinatorFormatter>(kind);
    known.append(", ").append(kind.formatter);
  }
  return mistake("--formatter {}: this tool runs no Java classes. It has {}{{{}}}.", java_class, package, known);
}

}  // namespace castellan::cli::records
